// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import dev.weir.cli.copy.TopicFilter;

import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;

/// The choices of the operator for a restore.
///
/// @param filter selects topics by [dev.weir.cli.backup.core.TopicBackup#label]
/// @param replicationFactor the replication factor of all new topics, or 0 to use each topic's
///   backed-up replication factor
/// @param configs configuration values that replace those in the backup, for all selected topics
/// @param retryTimeout how long a failing operation is retried before the restore fails
/// @param skipsSecurity whether to leave out the ACLs and quotas
/// @param allowsIncomplete whether to restore topics that lack records or group offsets
/// @param newName the name under which the only selected topic is restored
/// @param settingsRun the number of the `weir backup create` run whose [FormerSettings] are
///   restored
public record RestoreOptions(
        TopicFilter filter,
        int replicationFactor,
        Map<String, String> configs,
        Duration retryTimeout,
        boolean skipsSecurity,
        boolean allowsIncomplete,
        Optional<String> newName,
        OptionalInt settingsRun) {}
