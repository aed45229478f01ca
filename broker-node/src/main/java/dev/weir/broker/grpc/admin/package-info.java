// SPDX-License-Identifier: Apache-2.0

/// The gRPC handlers of `AdminService`, `MetadataService` and `ExplainService`, and the classes
/// that convert cluster metadata and service results to protobuf messages.
@NullMarked
package dev.weir.broker.grpc.admin;

import org.jspecify.annotations.NullMarked;
