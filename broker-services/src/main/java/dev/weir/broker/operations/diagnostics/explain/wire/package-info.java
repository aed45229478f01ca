// SPDX-License-Identifier: Apache-2.0
/// The gRPC calls that forward a request of `weir explain` to another node.
@NullMarked
package dev.weir.broker.operations.diagnostics.explain.wire;

import org.jspecify.annotations.NullMarked;
