// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.work;

import java.util.List;
import java.util.function.IntFunction;

/// One case of [RequestWorkTest], which checks how the cost of handling a request grows with its
/// size. A case generates the same request in different sizes, usually by adding elements to one
/// list field.
///
/// @param api the Kafka API and version, or the full name of the gRPC method
/// @param path the path of field names from the request to that list; empty if the case enlarges no
///   list
/// @param request returns the bytes of a request with the given number of elements
record GeneratedCase(
        String api, List<String> path, RequestShape shape, IntFunction<byte[]> request) {

    @Override
    public String toString() {
        return api + " " + String.join(".", path) + " " + shape;
    }
}
