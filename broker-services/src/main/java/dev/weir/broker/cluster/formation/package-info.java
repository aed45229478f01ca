// SPDX-License-Identifier: Apache-2.0

/// Forms a cluster from `cluster.initial.nodes`, without `weir format` (ADR 0038).
@NullMarked
package dev.weir.broker.cluster.formation;

import org.jspecify.annotations.NullMarked;
