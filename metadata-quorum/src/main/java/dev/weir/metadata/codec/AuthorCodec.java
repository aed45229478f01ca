// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.codec;

import dev.weir.metadata.record.MetadataChangeAuthor;

/// An author to its message and back.
public final class AuthorCodec {

    private AuthorCodec() {}

    /// The message.
    public static dev.weir.metadata.v1.Author encode(MetadataChangeAuthor author) {
        return dev.weir.metadata.v1.Author.newBuilder()
                .setPrincipal(author.principal())
                .setHost(author.host())
                .setProtocol(author.protocol())
                .build();
    }

    /// The author that a message stands for.
    public static MetadataChangeAuthor decode(dev.weir.metadata.v1.Author author) {
        return new MetadataChangeAuthor(
                author.getPrincipal(), author.getHost(), author.getProtocol());
    }
}
