// SPDX-License-Identifier: Apache-2.0

/// Immutable value types shared by the log, the replicas and the cluster metadata.
///
/// This package depends only on the JDK, so every server module and every `.core` package may use
/// it.
@NullMarked
package dev.weir.common;

import org.jspecify.annotations.NullMarked;
