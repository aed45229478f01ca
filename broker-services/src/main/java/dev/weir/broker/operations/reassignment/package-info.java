// SPDX-License-Identifier: Apache-2.0
/// Services that move replicas between nodes: reassignment, balancing and decommission. They plan
/// the target replicas and store them in the metadata. The controller then carries them out.
@NullMarked
package dev.weir.broker.operations.reassignment;

import org.jspecify.annotations.NullMarked;
