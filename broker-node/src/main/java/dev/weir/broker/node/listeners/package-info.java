// SPDX-License-Identifier: Apache-2.0
/// Opens a node's ports, and serves the services and the console on them.
@NullMarked
package dev.weir.broker.node.listeners;

import org.jspecify.annotations.NullMarked;
