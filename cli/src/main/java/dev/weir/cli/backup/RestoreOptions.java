// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import dev.weir.cli.copy.TopicFilter;
import dev.weir.remote.store.StoreLocation;

import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;

/// The operator's options for restoring a backup.
///
/// @param filter selects the topics to restore by their
///   [dev.weir.cli.backup.core.TopicBackup#label], such as `orders`, or `orders@3` for an older
///   copy of that topic
/// @param replicationFactor the replication factor of all new topics, or 0 to use each topic's
///   backed-up replication factor
/// @param configs configuration values that replace those in the backup, for all selected topics
/// @param retryTimeout how long a failing operation is retried before the restore fails
/// @param skipsSecurity whether to leave out the ACLs and quotas
/// @param skipsSchemas whether to leave out the schemas
/// @param allowsIncomplete whether to restore a topic even if its backup lacks some records or
///   group offsets
/// @param expiry what to do with records that a topic's retention would delete after the restore
/// @param restoresGrants whether to add grants that the cluster may have revoked
/// @param newName a different name for the restored topic; requires that only one topic is selected
/// @param settingsRun selects older ACLs, quotas, blocked users and consumer groups
///   ([FormerSettings]) to restore instead of the latest ones. The runs of `weir backup create`
///   that update a backup are numbered, and this value is such a number.
/// @param bucket the location that the operator named, unless it is a plain directory. If it holds
///   no backup, it may hold tiered topics
/// @param asOfMs the time whose tiered topics are restored from a `bucket` without a backup, in
///   milliseconds since the Unix epoch; empty for the latest state
/// @param tieredFrom a copy of the source cluster's bucket
/// @param service applies to the bucket of a cluster that has no `remote.storage.endpoint`
public record RestoreOptions(
        TopicFilter filter,
        int replicationFactor,
        Map<String, String> configs,
        Duration retryTimeout,
        boolean skipsSecurity,
        boolean skipsSchemas,
        boolean allowsIncomplete,
        Expiry expiry,
        boolean restoresGrants,
        Optional<String> newName,
        OptionalInt settingsRun,
        Optional<StoreLocation> bucket,
        OptionalLong asOfMs,
        Optional<StoreLocation> tieredFrom,
        S3Service service) {

    /// The operator's choice for records that are beyond their topic's retention.
    public enum Expiry {
        /// The restore fails if there are any.
        UNDECIDED,
        /// Their topic's limit is removed.
        KEEP,
        /// The cluster deletes them.
        ALLOW
    }
}
