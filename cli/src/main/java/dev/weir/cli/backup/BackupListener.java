// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import org.jspecify.annotations.Nullable;

/// Receives the progress and the warnings of a backup operation.
public interface BackupListener {
    /// Reports the current state, about ten times per second, on the thread that runs the
    /// operation.
    void onProgress(String state);

    /// Reports something that the operator should know but that does not stop the operation. May be
    /// called from any thread.
    void onWarning(String message);

    /// Reports the failure that is being retried, or `null` when the retrying has ended. May be
    /// called from any thread.
    void onRetry(@Nullable String failure);
}
