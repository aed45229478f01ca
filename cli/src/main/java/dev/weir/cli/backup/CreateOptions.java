// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import dev.weir.cli.copy.TopicFilter;

import java.util.Set;

/// The choices of the operator for a run of `weir backup create`.
///
/// @param prunes whether to drop the backup's copies of those selected topics that have been
///   deleted from the cluster
/// @param discarded the labels of older copies of topics that the operator explicitly asks to drop
/// @param skipsSecurity whether to leave the backup's ACLs and quotas as they are
public record CreateOptions(
        TopicFilter filter, boolean prunes, Set<String> discarded, boolean skipsSecurity) {}
