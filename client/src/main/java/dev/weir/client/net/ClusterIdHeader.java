// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.net;

import io.grpc.Metadata;

/// The metadata entry by which both sides of a call say which cluster they mean.
///
/// In a request: the cluster that the call is for. A node of another one refuses it before anything
/// of it is read. In an answer, among its headers or, where there are none, its trailers: the
/// cluster that the node belongs to.
public final class ClusterIdHeader {

    /// The cluster's id as text.
    public static final Metadata.Key<String> KEY =
            Metadata.Key.of("weir-cluster-id", Metadata.ASCII_STRING_MARSHALLER);

    private ClusterIdHeader() {}
}
