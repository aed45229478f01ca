// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction.session;

import static dev.weir.broker.service.transaction.session.ScriptedBackend.offsets;
import static dev.weir.broker.service.transaction.session.ScriptedBackend.write;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.limits.quota.QuotaEnforcer;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.concurrent.CompletableFuture;

class ResultCommitterTest {

    private final ScriptedBackend backend = new ScriptedBackend();
    private final ResultCommitter committer =
            new ResultCommitter(backend, backend.limiter(QuotaEnforcer.none()), "id");

    @Test
    void transactionHasOnlyTheResultsThatItsOffsetsCover() {
        add(1, write(0, "a"));
        add(2, write(1, "b"));
        var first = startFirstTransaction();
        add(3, write(1, "c"));

        assertThat(backend.pending()).containsExactly("offsets e0 g", "append e0 p0 s0 n1");
        finish(0, "append e0 p0 s0 n1");
        assertThat(first).isCompleted();
        var second = committer.commit(3, offsets("g"));
        backend.complete("append e1 p1 s0 n1");
        finish(1, "append e1 p1 s1 n1");

        assertThat(second).isCompleted();
        assertThat(backend.budget.usedBytes()).isZero();
    }

    @Test
    void nothingIsCommittedAfterAnAbort() {
        add(1, write(0, "a"));
        var first = startFirstTransaction();
        add(2, write(0, "b"));

        backend.complete("append e0 p0 s0 n1");
        backend.fail("offsets e0 g", ErrorReason.FENCED_MEMBER_EPOCH);
        backend.ended("abort e0", false, 1);
        backend.initialized("init after e0", 2);

        assertThat(first).isCompletedExceptionally();
        assertThat(committer.failure().map(ApiError::reason))
                .contains(ErrorReason.TRANSACTION_ABORTED);
        assertThat(committer.add(3, List.of(write(0, "c")))).isCompletedExceptionally();
        assertThat(committer.commit(3, offsets("g"))).isCompletedExceptionally();
        assertThat(backend.pending()).containsExactly("abandon e2");
        assertThat(backend.budget.usedBytes()).isZero();
    }

    @Test
    void idIsInitializedAgainAfterAPauseInWhichItMayHaveExpired() {
        add(1, write(0, "a"));
        var _ = startFirstTransaction();
        finish(0, "append e0 p0 s0 n1");

        backend.nowMs += ResultCommitter.RESTART_AFTER_MS;
        var _ = committer.commit(1, offsets("g"));

        assertThat(backend.pending()).containsExactly("init");
    }

    private void add(long deliveryId, SessionRequest.Write output) {
        assertThat(committer.add(deliveryId, List.of(output))).isCompleted();
    }

    private CompletableFuture<Void> startFirstTransaction() {
        var committed = committer.commit(1, offsets("g"));
        backend.initialized("init", 0);
        return committed;
    }

    private void finish(int epoch, String append) {
        backend.complete(append);
        backend.complete("offsets e" + epoch + " g");
        backend.ended("commit e" + epoch, true, epoch + 1);
    }
}
