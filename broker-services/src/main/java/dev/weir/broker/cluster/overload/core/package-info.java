// SPDX-License-Identifier: Apache-2.0
/// Decides from the JVM's pause times whether garbage collection overloads the node. This package
/// uses no I/O, clock or threads.
@NullMarked
package dev.weir.broker.cluster.overload.core;

import org.jspecify.annotations.NullMarked;
