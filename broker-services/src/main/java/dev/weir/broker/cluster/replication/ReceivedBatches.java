// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.replication;

import dev.weir.replica.core.replication.PushedBatches;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicReference;

/// Record batches received from a leader, backed by the buffer of the network frame that carried
/// them.
///
/// May be released from any thread; only the first release has an effect.
final class ReceivedBatches implements PushedBatches {

    private final ByteBuffer bytes;
    private final AtomicReference<@Nullable Runnable> onRelease = new AtomicReference<>();

    ReceivedBatches(ByteBuffer bytes) {
        this.bytes = bytes;
    }

    /// Sets the action to run on release. Must be called before the batches are shared with other
    /// threads.
    void onRelease(Runnable action) {
        onRelease.set(action);
    }

    @Override
    public ByteBuffer buffer() {
        return bytes;
    }

    @Override
    public int sizeBytes() {
        return bytes.remaining();
    }

    @Override
    public void release() {
        var action = onRelease.getAndSet(null);
        if (action != null) {
            action.run();
        }
    }
}
