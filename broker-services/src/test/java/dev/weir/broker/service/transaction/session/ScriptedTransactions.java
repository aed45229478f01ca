// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction.session;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.foundation.limits.quota.QuotaEnforcer;

import java.util.List;

/// A test fixture for [ResultCommitter], which commits a consumer's output records and offsets in
/// one transaction. It creates real committers that send their requests to a fake
/// ([ScriptedBackend]), and has methods that make each request succeed or fail.
///
/// A committer sends its requests on another thread, so these methods first wait for the expected
/// request to arrive.
public final class ScriptedTransactions {

    private final ScriptedBackend backend = new ScriptedBackend();

    /// Returns the outputs of a result that writes one record to partition 0.
    public static List<SessionRequest.Write> oneRecord() {
        return List.of(ScriptedBackend.write(0, "a"));
    }

    public ResultCommitter newCommitter() {
        return new ResultCommitter(backend, backend.limiter(QuotaEnforcer.none()), "id");
    }

    /// Returns the produce budget that the results are charged to.
    public MemoryBudget budget() {
        return backend.budget;
    }

    /// Returns the calls that have not been completed, oldest first.
    public List<String> pending() {
        return backend.pending();
    }

    /// Initializes the transactional id with epoch 0.
    public void initialize() {
        backend.initialized(awaitCall("init"), 0);
    }

    public void complete(String call) {
        backend.complete(awaitCall(call));
    }

    public void fail(String call, ErrorReason reason) {
        backend.fail(awaitCall(call), reason);
    }

    /// Completes the commit of the transaction that has this producer epoch.
    public void commit(int epoch) {
        backend.ended(awaitCall("commit e" + epoch), true, epoch + 1);
    }

    /// Completes the abort of the transaction that has this producer epoch, and the initialization
    /// that follows it.
    public void abort(int epoch) {
        backend.ended(awaitCall("abort e" + epoch), false, epoch + 1);
        backend.initialized(awaitCall("init after e" + epoch), epoch + 2);
    }

    private String awaitCall(String call) {
        await(call).untilAsserted(() -> assertThat(pending()).contains(call));
        return call;
    }
}
