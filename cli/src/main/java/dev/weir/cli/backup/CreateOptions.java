// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import dev.weir.cli.copy.TopicFilter;

import java.util.Set;

/// The operator's options for `weir backup create`, which creates a backup or updates an existing
/// one.
///
/// @param filter selects the topics to back up
/// @param prunes whether to remove a selected topic from the backup if it has been deleted from the
///   cluster
/// @param discarded the older copies of topics to remove from the backup. For example, `orders@3`
///   names the copy of `orders` that the third run of the command wrote.
/// @param skipsSecurity whether to skip updating the backup's ACLs and quotas
/// @param skipsSchemas whether to skip updating the backup's schemas
/// @param skipsTieredRecords whether to refer to the cluster's bucket for the records of tiered
///   topics
public record CreateOptions(
        TopicFilter filter,
        boolean prunes,
        Set<String> discarded,
        boolean skipsSecurity,
        boolean skipsSchemas,
        boolean skipsTieredRecords) {}
