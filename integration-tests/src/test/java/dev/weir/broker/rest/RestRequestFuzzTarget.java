// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.rest;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.broker.service.schema.model.ContractValues;
import dev.weir.broker.service.schema.model.DataContracts;

import java.io.StringReader;
import java.util.List;
import java.util.stream.Stream;

/// The Jazzer fuzz target for the URLs and bodies of the schema registry's REST API. Any exception
/// other than a [RestException] is reported as a bug.
///
/// The first line of an input is the URL, and the rest is the body of a registration.
public final class RestRequestFuzzTarget {

    private RestRequestFuzzTarget() {}

    /// Parses a request.
    public static void fuzzerTestOneInput(byte[] input) {
        var _ = decode(input);
    }

    /// Returns well-formed inputs.
    public static List<byte[]> seeds() {
        return Stream.of(
                        """
                        /subjects/:.:a%2Fb/versions/latest?subjectPrefix=:*:a&limit=1&deleted=true
                        {"schema":"\\"int\\"","id":7,"version":2,"guid":"00000000-0000-0000-0000-000000000001"}\
                        """,
                        """
                        /schemas/ids/1
                        {"schemaType":"json","schema":"{}","propagateSchemaTags":false,"schemaTagsToAdd":[],
                        "references":[{"name":"a","subject":"b","version":-1}],"alias":null}\
                        """,
                        """
                        /schemas/guids/00000000-0000-0000-0000-000000000001/
                        {"metadata":{"tags":{"a.*":["PII",1.5e3]},"properties":{"confluent:version":2},"sensitive":["a"]},
                        "ruleSet":{"enableAt":"ALL","domainRules":[{"name":"r","kind":"CONDITION","tags":["b","a"],
                        "params":{"k":true},"disabled":"false","expr":"\\u20ac"}],"migrationRules":[]}}\
                        """)
                .map(request -> request.getBytes(UTF_8))
                .toList();
    }

    /// Like [#fuzzerTestOneInput], but returns whether the input is well-formed.
    public static boolean decode(byte[] input) {
        var parts = new String(input, UTF_8).split("\n", 2);
        try {
            readTarget(RequestTarget.parse(parts[0]));
            if (parts.length > 1) {
                readBody(RequestJson.parse(new StringReader(parts[1])));
            }
            return true;
        } catch (RestException _) {
            return false;
        }
    }

    private static void readTarget(RequestTarget target) {
        var _ = target.subject(1);
        var _ = target.subjectPrefix();
        var _ = target.flag("deleted");
        var _ = target.number("limit");
        switch (target.segments().size()) {
            case 3 -> target.schemaKey();
            case 4 -> target.version(3);
            default -> {}
        }
    }

    private static void readBody(RequestJson body) {
        var _ = body.overheadBytes();
        var _ = SchemaJson.origin(body);
        var definition = SchemaJson.registeredDefinition(body);
        var contract = ContractValues.of(definition);
        if (!contract.selects(ContractValues.of(definition), 1)) {
            throw new AssertionError("a registration does not find itself: " + definition);
        }
        var _ = SchemaJson.metadata(DataContracts.withVersion(definition, 1));
        var _ = SchemaJson.stored(definition.ruleSetJson()).map(ContractValues::ofRuleSet);
    }
}
