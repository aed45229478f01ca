// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup.core;

import org.jspecify.annotations.Nullable;

/// The data that the last run may have left out of a backup, without knowing the partitions or
/// offsets.
///
/// @param hidden why ACLs may have hidden selected topics or groups from the run; otherwise null
/// @param maySplitTransactions whether the backup may have some records of a committed transaction,
///   and lack others
public record Omissions(@Nullable String hidden, boolean maySplitTransactions) {
    public static final Omissions NONE = new Omissions(null, false);
}
