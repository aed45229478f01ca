// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.record;

import dev.weir.common.RemoteLogState;
import dev.weir.common.validation.ArgumentChecks;

import java.util.UUID;

/// A metadata record that replaces the state of a partition's remote log. It changes no epoch, and
/// is valid only if it raises the version.
public record RemoteLogChanged(UUID topicId, int partition, RemoteLogState state)
        implements RemoteLogRecord {

    public RemoteLogChanged {
        ArgumentChecks.atLeast(0, partition, "partition");
    }
}
