// SPDX-License-Identifier: Apache-2.0

/// The rules by which nodes with empty directories form a cluster or join an existing one (ADR
/// 0038). This package uses no I/O, clock or threads.
@NullMarked
package dev.weir.broker.cluster.formation.core;

import org.jspecify.annotations.NullMarked;
