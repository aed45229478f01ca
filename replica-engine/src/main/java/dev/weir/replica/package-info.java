// SPDX-License-Identifier: Apache-2.0

/// The API through which the rest of a node uses its partition replicas.
/// [dev.weir.replica.Partition] handles produce, fetch and list-offsets requests and reports the
/// replica's status.
///
/// The subpackage `core` holds the replication state machine, `shell` executes its effects, and
/// `storage` manages the data directories. This package must not depend on gRPC, protobuf or the
/// metadata quorum.
@NullMarked
package dev.weir.replica;

import org.jspecify.annotations.NullMarked;
