// SPDX-License-Identifier: Apache-2.0
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import org.apache.flink.avro.registry.confluent.shaded.io.confluent.kafka.schemaregistry.avro.AvroSchema;
import org.apache.flink.avro.registry.confluent.shaded.io.confluent.kafka.schemaregistry.client.CachedSchemaRegistryClient;
import org.apache.flink.avro.registry.confluent.shaded.io.confluent.kafka.schemaregistry.client.SchemaRegistryClient;
import org.apache.flink.avro.registry.confluent.shaded.io.confluent.kafka.schemaregistry.client.rest.entities.Metadata;
import org.apache.flink.avro.registry.confluent.shaded.io.confluent.kafka.schemaregistry.client.rest.entities.SchemaReference;
import org.apache.flink.avro.registry.confluent.shaded.io.confluent.kafka.schemaregistry.client.rest.exceptions.RestClientException;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Checks the calls of Confluent's Java client, for SchemaClientsIT. The client is not on Maven
/// Central, so this program uses the copy in Flink's Avro format.
///
/// The arguments are the registry's URLs, a prefix for subjects, and the client's settings as
/// KEY=VALUE.
public class ConfluentClient {

    private static final String ID = "{'name':'id','type':'int'}";
    private static final Map<String, String> SETTINGS = new HashMap<>();

    private static List<String> urls;

    public static void main(String[] arguments) throws Exception {
        urls = List.of(arguments[0].split(","));
        for (var setting : List.of(arguments).subList(2, arguments.length)) {
            var parts = setting.split("=", 2);
            SETTINGS.put(parts[0], parts[1]);
        }
        var subject = arguments[1] + "-value";
        checkEvolution(subject);
        checkSettings(subject);
        checkReference(arguments[1] + "/invoice", subject);
        checkDeletion(subject);
        checkVersionProperty(arguments[1] + "/numbered");
        if (urls.getFirst().startsWith("https:")) {
            checkDenials();
        } else {
            checkRulesByHand(arguments[1] + "-rules");
        }
    }

    private static void checkEvolution(String subject) throws Exception {
        var first = order(ID);
        var second = order(ID + ",{'name':'note','type':'string','default':'für Zoë'}");
        var incompatible = order(ID + ",{'name':'city','type':'string'}");

        int id = connect().register(subject, first);
        assertThat(connect().register(subject, first)).isEqualTo(id);
        assertThat(connect().registerWithResponse(subject, first, false).getSchema()).isNull();
        assertThat(connect().getId(subject, first)).isEqualTo(id);
        assertThat(connect().getSchemaById(id)).isEqualTo(first);
        assertThat(connect().getAllSubjectsById(id)).contains(subject);
        assertThat(connect().getAllVersionsById(id))
                .anyMatch(each -> each.getSubject().equals(subject));
        assertFails(40403, () -> connect().getId(subject, second));

        assertThat(connect().testCompatibility(subject, second)).isTrue();
        assertThat(connect().testCompatibilityVerbose(subject, second)).isEmpty();
        assertThat(connect().testCompatibilityVerbose(subject, incompatible))
                .anyMatch(each -> each.contains("city"));
        assertFails(409, () -> connect().register(subject, incompatible));

        int secondId = connect().register(subject, second);
        assertThat(connect().getLatestSchemaMetadata(subject).getId()).isEqualTo(secondId);
        assertThat(connect().getVersion(subject, second)).isEqualTo(2);
        assertThat(connect().getAllVersions(subject)).containsExactly(1, 2);
        assertThat(connect().getSchemas(subject, false, true)).containsExactly(second);
        assertThat(connect().getAllSubjectsByPrefix(subject)).containsExactly(subject);
    }

    private static void checkSettings(String subject) throws Exception {
        assertThat(connect().getCompatibility(null)).isEqualTo("BACKWARD");
        assertFails(40408, () -> connect().getCompatibility(subject));
        assertThat(connect().updateCompatibility(subject, "FULL")).isEqualTo("FULL");
        assertThat(connect().getCompatibility(subject)).isEqualTo("FULL");
        connect().deleteCompatibility(subject);

        assertThat(connect().getMode()).isEqualTo("READWRITE");
        assertThat(connect().setMode("READONLY", subject)).isEqualTo("READONLY");
        assertFails(42205, () -> connect().register(subject, order("")));
        connect().deleteMode(subject);
    }

    private static void checkReference(String subject, String referenced) throws Exception {
        var text = recordText("Invoice", "{'name':'order','type':'Order'}");
        var references = List.of(new SchemaReference("shop.Order", referenced, 1));
        var invoice = connect().parseSchema("AVRO", text, references).orElseThrow();

        int id = connect().register(subject, invoice);

        assertThat(connect().getSchemaById(id)).isEqualTo(invoice);
        var generated = new AvroSchema(invoice.rawSchema().toString());
        assertThat(connect().getId(subject, generated)).isEqualTo(id);
        assertThat(connect().register(subject, generated)).isEqualTo(id);
        assertFails(42206, () -> connect().deleteSubject(referenced));
        connect().deleteSubject(subject);
        connect().deleteSubject(subject, true);
    }

    private static void checkDeletion(String subject) throws Exception {
        int id = connect().getSchemaMetadata(subject, 1).getId();
        assertThat(connect().deleteSchemaVersion(subject, "1")).isEqualTo(1);
        assertThat(connect().getSchemaById(id)).isEqualTo(order(ID));
        assertFails(40402, () -> connect().getSchemaMetadata(subject, 1));
        assertFails(40405, () -> connect().deleteSubject(subject, true));
        assertThat(connect().deleteSubject(subject)).containsExactly(2);
        assertThat(connect().deleteSubject(subject, true)).containsExactly(1, 2);
        assertFails(40401, () -> connect().getAllVersions(subject));
    }

    private static void checkVersionProperty(String subject) throws Exception {
        var metadata = new Metadata(null, Map.of("confluent:version", "1"), null);
        int id = connect().register(subject, order(ID).copy(metadata, null));
        int nextId = connect().register(subject, order(""));

        assertThat(connect().getId(subject, order(ID))).isEqualTo(id);
        assertThat(connect().getSchemaById(nextId).metadata().getProperties())
                .containsEntry("confluent:version", "2");
    }

    /// Adds a rule as a script does, and then makes the calls of a deserializer and a serializer.
    private static void checkRulesByHand(String subject) throws Exception {
        connect().register(subject, order(ID));
        var body = "{'ruleSet':{'domainRules':[{'name':'a','type':'CEL','tags':['Y','X']}]}}";
        var request =
                HttpRequest.newBuilder(
                                URI.create(urls.getFirst() + "/subjects/" + subject + "/versions"))
                        .header("Content-Type", "application/json")
                        .POST(HttpRequest.BodyPublishers.ofString(body.replace('\'', '"')));
        try (var http = HttpClient.newHttpClient()) {
            var response = http.send(request.build(), HttpResponse.BodyHandlers.ofString());
            assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
        }

        var fetched = connect().getSchemaById(connect().getLatestSchemaMetadata(subject).getId());
        assertThat(connect().getVersion(subject, fetched)).isEqualTo(2);
        var inheriting = connect().registerWithResponse(subject, order(""), false);
        assertThat(inheriting.getSchema()).isNotNull();
        assertThat(inheriting.getRuleSet()).isEqualTo(fetched.ruleSet());
    }

    private static void checkDenials() {
        assertFails(40301, () -> connect().register("payroll-value", order(ID)));
        assertFails(40301, () -> connect().updateCompatibility(null, "NONE"));
        SETTINGS.keySet().removeIf(key -> !key.contains("truststore"));
        assertFails(401, () -> connect().getAllSubjects());
    }

    /// Returns a new client, so that no response comes from its cache.
    private static SchemaRegistryClient connect() {
        return new CachedSchemaRegistryClient(urls, 10, SETTINGS);
    }

    private static AvroSchema order(String fields) {
        return new AvroSchema(recordText("Order", fields));
    }

    private static String recordText(String name, String fields) {
        return "{'type':'record','name':'%s','namespace':'shop','fields':[%s]}"
                .formatted(name, fields)
                .replace('\'', '"');
    }

    private static void assertFails(int errorCode, ThrowingCallable call) {
        assertThat(catchThrowableOfType(RestClientException.class, call))
                .returns(errorCode, RestClientException::getErrorCode);
    }
}
