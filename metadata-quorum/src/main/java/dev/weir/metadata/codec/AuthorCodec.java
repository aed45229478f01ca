// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.codec;

import dev.weir.metadata.record.Author;

/// An author to its message and back.
public final class AuthorCodec {

    private AuthorCodec() {}

    /// The message.
    public static dev.weir.metadata.v1.Author encode(Author author) {
        return dev.weir.metadata.v1.Author.newBuilder()
                .setPrincipal(author.principal())
                .setHost(author.host())
                .setProtocol(author.door())
                .build();
    }

    /// The author that a message stands for.
    public static Author decode(dev.weir.metadata.v1.Author author) {
        return new Author(author.getPrincipal(), author.getHost(), author.getProtocol());
    }
}
