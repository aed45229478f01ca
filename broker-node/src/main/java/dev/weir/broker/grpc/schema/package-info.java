// SPDX-License-Identifier: Apache-2.0
/// The gRPC handler of the schema registry.
@NullMarked
package dev.weir.broker.grpc.schema;

import org.jspecify.annotations.NullMarked;
