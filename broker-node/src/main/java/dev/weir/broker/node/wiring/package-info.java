// SPDX-License-Identifier: Apache-2.0
/// Creates a node's services and their handlers, with one class for each feature.
@NullMarked
package dev.weir.broker.node.wiring;

import org.jspecify.annotations.NullMarked;
