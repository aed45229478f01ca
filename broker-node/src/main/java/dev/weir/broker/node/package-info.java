// SPDX-License-Identifier: Apache-2.0
/// What all parts of a node's start-up share: its configuration, directories, errors and the order
/// of shutdown. The subpackages connect the components of a running node.
@NullMarked
package dev.weir.broker.node;

import org.jspecify.annotations.NullMarked;
