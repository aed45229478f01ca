// SPDX-License-Identifier: Apache-2.0
/// The layer that makes a node part of a cluster: registration, calls to the controller,
/// replication streams, and the routing of requests to leaders. It depends only on `foundation`.
@NullMarked
package dev.weir.broker.cluster;

import org.jspecify.annotations.NullMarked;
