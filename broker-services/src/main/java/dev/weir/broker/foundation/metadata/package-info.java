// SPDX-License-Identifier: Apache-2.0

/// The broker's use of the cluster metadata: reading metadata images, applying them to the local
/// replicas, and allocating producer ids.
///
/// [dev.weir.broker.foundation.metadata.MetadataSource] provides the images, and
/// [dev.weir.broker.foundation.metadata.ReplicaAssignmentApplier] applies them to the replicas in
/// order. This package uses images and the controller gateway. It must not depend on gRPC, log
/// files or Ratis.
@NullMarked
package dev.weir.broker.foundation.metadata;

import org.jspecify.annotations.NullMarked;
