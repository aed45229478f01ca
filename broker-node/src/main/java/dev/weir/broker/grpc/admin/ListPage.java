// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.admin;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;

import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/// One page of a sorted list. The page token is the key of the last item, so even if the list
/// changes between two pages, the items that remain in it are neither repeated nor skipped.
///
/// @param nextToken the token with which to request the next page; empty on the last page
record ListPage<T>(List<T> items, String nextToken) {
    /// The default and maximum number of items on a page.
    static final int MAX_ITEMS = 1_000;

    /// Returns the page at the start of `remaining`.
    ///
    /// @param requestedSize the request's `page_size`
    /// @param key returns the message that identifies an item's position in the list
    static <T> ListPage<T> of(
            Stream<T> remaining, int requestedSize, Function<T, MessageLite> key) {
        int size = size(requestedSize);
        var items = remaining.limit(size + 1L).toList();
        return items.size() <= size
                ? new ListPage<>(items, "")
                : new ListPage<>(
                        items.subList(0, size),
                        Base64.getUrlEncoder()
                                .encodeToString(key.apply(items.get(size - 1)).toByteArray()));
    }

    /// Returns the number of items on a full page for a request's `page_size`.
    static int size(int requestedSize) {
        if (requestedSize < 0) {
            throw new ApiException(ApiError.badField("page_size", "must not be negative"));
        }
        return requestedSize == 0 ? MAX_ITEMS : Math.min(requestedSize, MAX_ITEMS);
    }

    /// Returns the key in a request's `page_token`, or empty for the first page.
    static <K> Optional<K> keyOf(String token, Parser<K> parser) {
        try {
            return token.isEmpty()
                    ? Optional.empty()
                    : Optional.of(parser.parseFrom(Base64.getUrlDecoder().decode(token)));
        } catch (IllegalArgumentException | InvalidProtocolBufferException e) {
            throw new ApiException(
                    ApiError.badField(
                            "page_token", "must be the next_page_token of the previous page"));
        }
    }
}
