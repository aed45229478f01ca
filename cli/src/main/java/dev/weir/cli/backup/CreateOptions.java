// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import dev.weir.cli.copy.TopicFilter;

import java.util.Set;

/// The choices of the operator for a run of `weir backup create`.
///
/// @param prunes whether to drop the former versions of the selected topics that were deleted
/// @param discarded the labels of further versions to drop
/// @param skipsSecurity whether to leave the backup's ACLs and quotas as they are
public record CreateOptions(
        TopicFilter filter, boolean prunes, Set<String> discarded, boolean skipsSecurity) {}
