// SPDX-License-Identifier: Apache-2.0
/// Connects a node to the metadata quorum, and switches it between the roles of voter and observer.
@NullMarked
package dev.weir.broker.node.quorum;

import org.jspecify.annotations.NullMarked;
