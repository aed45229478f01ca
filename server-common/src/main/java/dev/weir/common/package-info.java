// SPDX-License-Identifier: Apache-2.0

/// Immutable value types shared by the log, the replicas and the cluster metadata, and
/// [dev.weir.common.FairShare], the rule by which they all divide a resource among its owners.
///
/// This package depends only on the JDK, so every server module and every `.core` package may use
/// it.
@NullMarked
package dev.weir.common;

import org.jspecify.annotations.NullMarked;
