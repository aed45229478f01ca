// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.work;

import java.util.List;
import java.util.function.IntFunction;

/// One case of [RequestWorkTest]. It generates the same request in different sizes, so that the
/// test can compare the cost of each size.
///
/// @param api the Kafka API and version, or the full name of the gRPC method
/// @param path the names of the fields that lead to the list that grows; empty if no list does
/// @param request returns the bytes of a request with the given number of elements
record GeneratedCase(
        String api, List<String> path, RequestShape shape, IntFunction<byte[]> request) {

    @Override
    public String toString() {
        return api + " " + String.join(".", path) + " " + shape;
    }
}
