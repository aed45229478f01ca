// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.net;

import io.grpc.Metadata;

/// The gRPC header that carries the cluster ID, so that clients and nodes can detect a connection
/// to the wrong cluster.
///
/// In a request, it identifies the intended cluster, and a node of another cluster rejects the call
/// before reading any message. In a response, it identifies the node's cluster; it is sent in the
/// trailers if the response has no headers.
public final class ClusterIdHeader {

    /// The header key. Its value is the cluster ID as text.
    public static final Metadata.Key<String> KEY =
            Metadata.Key.of("weir-cluster-id", Metadata.ASCII_STRING_MARSHALLER);

    private ClusterIdHeader() {}
}
