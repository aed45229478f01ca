// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import dev.weir.metadata.HaltCallback;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/// A [HaltCallback] that records the reasons instead of halting the process.
final class RecordingHaltCallback implements HaltCallback {

    private final List<String> reasons = new CopyOnWriteArrayList<>();

    @Override
    public void halt(String reason, Throwable cause) {
        reasons.add(reason);
    }

    List<String> reasons() {
        return List.copyOf(reasons);
    }
}
