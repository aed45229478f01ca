// SPDX-License-Identifier: Apache-2.0

/// Collects the problems that a node's components detect, so that the cluster health evaluation can
/// report them. [dev.weir.broker.foundation.problem.NodeProblemRegistry] is the registry.
@NullMarked
package dev.weir.broker.foundation.problem;

import org.jspecify.annotations.NullMarked;
