// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.sim;

/// A file or directory on a [SimulatedDisk].
sealed interface Inode permits FileInode, DirectoryInode {}
