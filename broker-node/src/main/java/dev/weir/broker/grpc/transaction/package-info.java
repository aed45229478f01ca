// SPDX-License-Identifier: Apache-2.0
/// The gRPC adapter of the `Transact` stream.
@NullMarked
package dev.weir.broker.grpc.transaction;

import org.jspecify.annotations.NullMarked;
