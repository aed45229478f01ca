// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import org.jspecify.annotations.Nullable;

/// Receives the result of sending a record with a [Producer]. Called exactly once per record.
///
/// It runs on the producer's sender thread, which also does the producer's network I/O, so it must
/// not block. It should not throw; a runtime exception is logged and ignored.
@FunctionalInterface
public interface SendCallback {

    /// Called when the record has been delivered or has failed. Exactly one argument is non-null.
    ///
    /// @param receipt the record's offset and durability, or `null` on failure
    /// @param failure the error, or `null` on success
    void onCompletion(@Nullable Receipt receipt, @Nullable ClientException failure);
}
