// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.codec;

import dev.weir.metadata.record.MetadataChangeAuthor;

/// Converts the author of a metadata change to and from its protobuf message.
public final class AuthorCodec {

    private AuthorCodec() {}

    public static dev.weir.metadata.v1.Author encode(MetadataChangeAuthor author) {
        return dev.weir.metadata.v1.Author.newBuilder()
                .setPrincipal(author.principal())
                .setHost(author.host())
                .setProtocol(author.protocol())
                .setKind(author.kind().nameIfKnown())
                .build();
    }

    public static MetadataChangeAuthor decode(dev.weir.metadata.v1.Author author) {
        return new MetadataChangeAuthor(
                author.getPrincipal(),
                author.getHost(),
                author.getProtocol(),
                MetadataChangeAuthor.Kind.parse(author.getKind()));
    }
}
