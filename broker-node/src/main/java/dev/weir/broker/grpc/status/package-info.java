// SPDX-License-Identifier: Apache-2.0
/// The door of gRPC to the survey: `ClusterStatusService` for clients, and what nodes ask each
/// other for it.
@NullMarked
package dev.weir.broker.grpc.status;

import org.jspecify.annotations.NullMarked;
