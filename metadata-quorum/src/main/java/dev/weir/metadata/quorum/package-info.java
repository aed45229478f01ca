// SPDX-License-Identifier: Apache-2.0
/// Runs a node's member of the metadata quorum on an embedded Apache Ratis server.
///
/// [MetadataQuorum] is the facade that a broker starts. It connects [RatisMetadataLog], the
/// implementation of [dev.weir.metadata.log.MetadataLog], to the controller, the published image
/// and the history. This package and its subpackage are the only ones that import
/// `org.apache.ratis`. `docs/internals/architecture.md#ratis` describes the Ratis behaviour that
/// they guard against. The package owns the Raft files in the metadata directory and the published
/// image.
///
/// Ratis logs under `org.apache.ratis`, which should be set to WARN. Set
/// `org.apache.ratis.grpc.server.GrpcLogAppender` to ERROR, because it otherwise logs a stack trace
/// for each lost peer. The shaded gRPC logs through `java.util.logging` under
/// `org.apache.ratis.thirdparty`.
@NullMarked
package dev.weir.metadata.quorum;

import org.jspecify.annotations.NullMarked;
