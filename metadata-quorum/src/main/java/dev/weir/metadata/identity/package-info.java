// SPDX-License-Identifier: Apache-2.0
/// Formats and locks a node's metadata directory, and verifies that it belongs to this node and
/// cluster.
///
/// [MetadataDirectory] is the entry point. It stores a [DirectoryIdentity] in `meta.properties` and
/// holds the `.lock` file. A voter that loses its disk also loses its Raft vote, and these checks
/// keep it from rejoining under its old id. The package must not depend on records, images or
/// Ratis.
@NullMarked
package dev.weir.metadata.identity;

import org.jspecify.annotations.NullMarked;
