// SPDX-License-Identifier: Apache-2.0

/// The registry in which the components of a node report problems to the health evaluation.
@NullMarked
package dev.weir.broker.problem;

import org.jspecify.annotations.NullMarked;
