// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.address.HostPort;
import dev.weir.address.VoterConfig;

import org.assertj.core.api.AbstractStringAssert;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/// Tests how [BrokerConfig] parses and validates configuration files, and checks that
/// `docs/reference/configuration.md` matches the key definitions.
class BrokerConfigTest {

    private static final String MINIMAL =
            """
            # one node
            cluster.id = 0a0b0c0d-1111-2222-3333-444444444444
            node.id=1
            data.dir=data
            quorum.voters=1@127.0.0.1:9401
            """;

    @TempDir Path directory;
    private Path file;

    @BeforeEach
    void resolveConfigFile() {
        file = directory.resolve("node.properties");
    }

    @ParameterizedTest
    @CsvSource({
        "'', 1048588, , 4194304",
        "message.max.bytes=2MiB, 2097152, 2097152, 4194304",
        "message.max.bytes=32MiB, 33554432, 33554432, 33554432",
        "message.max.bytes=8MiB grpc.max.message.bytes=5MiB, 8388608, 8388608, 5242880"
    })
    void batchLimitSetsTopicDefaultAndRaisesDefaultGrpcLimit(
            String lines, int batchLimit, String topicDefault, int grpcLimit) throws IOException {
        Files.writeString(file, MINIMAL + lines.replace(' ', '\n'));

        var config = BrokerConfig.load(file);

        assertThat(config.get(BrokerConfigKey.MESSAGE_MAX_BYTES)).isEqualTo(batchLimit);
        assertThat(config.dynamicDefaults().get("max.message.bytes")).isEqualTo(topicDefault);
        assertThat(config.get(BrokerConfigKey.GRPC_MAX_MESSAGE_BYTES)).isEqualTo(grpcLimit);
    }

    @ParameterizedTest
    @CsvSource({
        "schema.registry, did you mean schema.registry.url?",
        "schema.registry.url, valid values"
    })
    void hidesSecretInErrorForUnknownKeyOrInvalidValue(String key, String remedy)
            throws IOException {
        Files.writeString(file, MINIMAL + key + "=ftp://user:hunter2@host/");

        assertThatThrownBy(() -> BrokerConfig.load(file))
                .isInstanceOf(ConfigException.class)
                .hasMessageContaining(remedy)
                .hasMessageNotContaining("hunter2");
    }

    @Test
    void formerObserverKeepsQuorumAddressWhenItIsListedInQuorumVoters() throws IOException {
        Files.writeString(
                file,
                """
                node.id=4
                data.dir=data
                internal.listen.address=n4:9402
                cluster.bootstrap=n1:9402
                quorum.voters=4@n4:9401:0d8c8f0a-5c4e-4a56-8d0e-1f7a4e6f3b21
                insecure.listeners=true
                """);

        assertThat(BrokerConfig.load(file).quorumListenAddress()).hasToString("n4:9401");
    }

    @Test
    void quorumAddressOfObserverDefaultsToHostOfInternalListener() throws IOException {
        Files.writeString(
                file,
                """
                node.id=4
                data.dir=data
                internal.listen.address=0.0.0.0:9402
                internal.advertised.address=n4:9402
                cluster.bootstrap=n1:9402
                insecure.listeners=true
                """);

        var config = BrokerConfig.load(file);

        assertThat(config.quorumListenAddress()).hasToString("0.0.0.0:9401");
        assertThat(config.quorumAdvertisedAddress()).hasToString("n4:9401");
    }

    @Test
    void readsRequiredKeysAndAppliesDefaults() throws IOException {
        Files.writeString(file, MINIMAL);

        var config = BrokerConfig.load(file);

        assertThat(config.clusterId()).hasToString("0a0b0c0d-1111-2222-3333-444444444444");
        assertThat(config.nodeId()).isEqualTo(1);
        assertThat(config.dataDir()).isEqualTo(directory.resolve("data"));
        assertThat(config.metadataDir()).isEqualTo(directory.resolve("data/metadata"));
        assertThat(config.listenAddress()).isEqualTo(new HostPort("127.0.0.1", 9400));
        assertThat(config.advertisedAddress()).isEqualTo(config.listenAddress());
        assertThat(config.quorumVoters())
                .containsExactly(new VoterConfig(1, new HostPort("127.0.0.1", 9401), null));
        assertThat(config.metricsAddress()).isNull();
        assertThat(config.get(BrokerConfigKey.LOGGING_LEVEL)).isEqualTo(LoggingLevel.INFO);
    }

    @Test
    void everyDefaultValueParses() {
        for (var key : BrokerConfigKey.all()) {
            var text = key.defaultText();
            if (text != null) {
                assertThat((Object) key.type().parser().apply(text)).as(key.name()).isNotNull();
            }
        }
    }

    @Test
    void rejectsUnknownKeyAndSuggestsNearest() {
        assertRejected(MINIMAL + "listen.adress=127.0.0.1:1\n")
                .isEqualTo(file + ":6: unknown key 'listen.adress': did you mean listen.address?");
    }

    @Test
    void rejectsMissingKeyAndShowsLineToAdd() {
        assertRejected(MINIMAL.replace("node.id=1", ""))
                .isEqualTo(
                        file
                                + ": node.id is missing: add a line 'node.id=...' or set"
                                + " WEIR_NODE_ID (1..2147483647)");
    }

    @Test
    void rejectsInvalidValueAndShowsRange() {
        assertRejected(MINIMAL.replace("node.id=1", "node.id=0"))
                .isEqualTo(
                        file
                                + ":3: node.id='0': it is not in 1..2147483647; valid values:"
                                + " 1..2147483647");
    }

    @Test
    void rejectsDuplicateKey() {
        assertRejected(MINIMAL + "node.id=2\n")
                .contains(":6: 'node.id' is set twice, first in line 3");
    }

    @Test
    void rejectsLineWithoutEqualsSign() {
        assertRejected(MINIMAL + "nonsense\n").contains(":6: not a line of the form key=value");
    }

    /// Without this check, each value would be taken literally as the name of a directory.
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '^',
            value = {
                "\"/data\" | remove them",
                "~/data | write out the full value",
                "$HOME/data | write out the full value",
                "/data # here | put it on a line of its own"
            })
    void rejectsShellSyntaxInValues(String value, String remedy) {
        assertRejected(MINIMAL.replaceAll("data.dir=.*", "") + "data.dir=" + value + "\n")
                .contains("'data.dir'")
                .endsWith(remedy);
    }

    @Test
    void skipsByteOrderMark() throws IOException {
        Files.writeString(file, "\uFEFF" + MINIMAL.strip());

        assertThat(BrokerConfig.load(file).nodeId()).isEqualTo(1);
    }

    @Test
    void escapesControlCharactersInErrorMessage() {
        assertRejected(MINIMAL + "evil\u001b[31m=1\n")
                .contains("evil\\u001b[31m")
                .doesNotContain("\u001b");
    }

    @Test
    void rejectsInvalidUtf8() throws IOException {
        Files.write(file, new byte[] {(byte) 0xff, (byte) 0xfe, 'a', '=', '1'});

        assertThatThrownBy(() -> BrokerConfig.load(file))
                .isInstanceOf(ConfigException.class)
                .hasMessageContaining("not UTF-8");
    }

    @Test
    void rejectsMissingFile() {
        assertThatThrownBy(() -> BrokerConfig.load(file))
                .isInstanceOf(ConfigException.class)
                .hasMessage(file + ": no such file: check the path");
    }

    @Test
    void rejectsNonLoopbackListenerUnlessAllowed() throws IOException {
        var open = MINIMAL + "listen.address=0.0.0.0:9400\nadvertised.address=a:9400\n";

        assertRejected(open)
                .contains("listen.address=0.0.0.0:9400", "add client to insecure.listeners");

        Files.writeString(file, open + "insecure.listeners=true\n");
        assertThat(BrokerConfig.load(file).exposedListeners()).containsExactly(Listener.CLIENT);
    }

    @Test
    void rejectsPlaintextPeerConnectionsThatContradictOtherSettings() throws IOException {
        var plaintextPeers = MINIMAL + "insecure.peer.connections=true\n";

        assertRejected(plaintextPeers).contains("no effect without tls.dir");
        for (var open : List.of("false", "client,internal", "client,quorum")) {
            assertRejected(plaintextPeers + "tls.dir=tls\ninsecure.listeners=" + open + "\n")
                    .contains("add internal and quorum to insecure.listeners");
        }
        Files.writeString(
                file, plaintextPeers + "tls.dir=tls\ninsecure.listeners=internal,quorum\n");
        assertThat(BrokerConfig.load(file).isOpen(Listener.CLIENT)).isFalse();
    }

    @ParameterizedTest
    @CsvSource({
        "listen.address, 0.0.0.0, advertised.address",
        "listen.address, [::], advertised.address",
        "internal.listen.address, 0.0.0.0, internal.advertised.address",
        "quorum.listen.address, 0.0.0.0, quorum.advertised.address",
        "advertised.address, 0.0.0.0, advertised.address"
    })
    void rejectsWildcardAdvertisedAddress(String key, String host, String missing)
            throws IOException {
        var everywhere = MINIMAL + "insecure.listeners=true\n" + key + "=" + host + ":9400\n";

        assertRejected(everywhere).contains(host + ":9400", "set " + missing + "=HOST:9400");

        if (!key.equals(missing)) {
            Files.writeString(file, everywhere + missing + "=weir_1:9400\n");
            assertThat(BrokerConfig.load(file).exposedListeners()).hasSize(1);
        }
    }

    @Test
    void rejectsNonLoopbackInternalListenerUnlessAllowed() throws IOException {
        var open =
                MINIMAL
                        + "internal.listen.address=0.0.0.0:9402\n"
                        + "internal.advertised.address=a:9402\n";

        assertRejected(open)
                .contains(
                        "internal.listen.address=0.0.0.0:9402",
                        "add internal to insecure.listeners");

        Files.writeString(file, open + "insecure.listeners=true\n");
        assertThat(BrokerConfig.load(file).exposedListeners()).containsExactly(Listener.INTERNAL);
    }

    @Test
    void tokensNeedIssuerAudienceAndATrustworthyKeyAddress() throws IOException {
        var secure = MINIMAL + "tls.dir=/tls\n";
        var url = "sasl.oauthbearer.jwks.endpoint.url=https://login.example/keys\n";
        var issuer = "sasl.oauthbearer.expected.issuer=https://login.example\n";
        var audience = "sasl.oauthbearer.expected.audience=weir,other\n";

        assertRejected(secure + url + issuer)
                .contains("without sasl.oauthbearer.expected.audience");
        assertRejected(secure + url + audience)
                .contains("without sasl.oauthbearer.expected.issuer");
        assertRejected(MINIMAL + url + issuer + audience).contains("without tls.dir");
        assertRejected(secure + url.replace("https", "http") + issuer + audience)
                .contains("on loopback");

        Files.writeString(file, secure + url + issuer + audience);
        assertThat(BrokerConfig.load(file).get(BrokerConfigKey.OAUTH_AUDIENCE))
                .containsExactly("weir", "other");
    }

    @Test
    void insecureListenersOpensOnlyTheNamedListeners() throws IOException {
        var exposed = MINIMAL + "listen.address=10.0.0.1:9400\nmetrics.address=10.0.0.1:9404\n";

        assertRejected(exposed + "insecure.listeners=metrics\n")
                .contains("listen.address=10.0.0.1:9400");
        assertRejected(exposed + "insecure.listeners=metric\n")
                .contains("insecure.listeners", "metrics");

        Files.writeString(file, exposed + "tls.dir=/tls\ninsecure.listeners=metrics\n");
        var config = BrokerConfig.load(file);
        assertThat(config.exposedListeners()).containsExactly(Listener.METRICS);
        assertThat(config.isOpen(Listener.CLIENT)).isFalse();
    }

    @Test
    void internalAdvertisedAddressDefaultsToListenAddress() throws IOException {
        Files.writeString(file, MINIMAL);
        assertThat(BrokerConfig.load(file).internalAdvertisedAddress())
                .isEqualTo(HostPort.parse("127.0.0.1:9402"));

        Files.writeString(file, MINIMAL + "internal.advertised.address=one.example:19402\n");
        assertThat(BrokerConfig.load(file).internalAdvertisedAddress())
                .isEqualTo(HostPort.parse("one.example:19402"));
    }

    @Test
    void rejectsSoleVoterThatIsAnotherNode() {
        assertRejected(MINIMAL.replace("1@127", "2@127"))
                .contains("node.id is 1", "2@127.0.0.1:9401");
    }

    @Test
    void readsVotersWithDirectoryIds() throws IOException {
        var first = "1@127.0.0.1:9401:6f1c8a52-0f4c-4bb5-9d51-0123456789ab";
        var second = "2@[::1]:9401:6f1c8a52-0f4c-4bb5-9d51-0123456789ac";
        Files.writeString(file, MINIMAL.replace("1@127.0.0.1:9401", first + ", " + second));

        assertThat(BrokerConfig.load(file).quorumVoters())
                .map(VoterConfig::toString)
                .containsExactly(first, second);
    }

    @Test
    void requiresDirectoryIdsForMultipleVoters() {
        assertRejected(MINIMAL.replace("1@127.0.0.1:9401", "1@127.0.0.1:9401,2@127.0.0.1:9402"))
                .contains("1@127.0.0.1:9401 has no directory id", "weir format");
    }

    @Test
    void rejectsSessionTimeoutNotAboveHeartbeatInterval() {
        assertRejected(MINIMAL + "broker.session.timeout.ms=300\n")
                .contains("broker.session.timeout.ms=300 must be greater than");
    }

    @Test
    void rejectsMalformedAddress() {
        for (var bad :
                new String[] {
                    "localhost", "localhost:0", "localhost:65536", "::1:9400", "a b:1", ":1"
                }) {
            assertRejected(MINIMAL + "listen.address=" + bad + "\n")
                    .contains("listen.address='" + bad + "'");
        }
    }

    @Test
    void parsesBracketedIpv6Address() {
        var address = HostPort.parse("[::1]:9400");

        assertThat(address).isEqualTo(new HostPort("::1", 9400)).hasToString("[::1]:9400");
        assertThat(address.isLoopback()).isTrue();
        assertThat(HostPort.parse("127.example.org:1").isLoopback()).isFalse();
    }

    @Test
    void readsAndValidatesTopicDefaults() throws IOException {
        Files.writeString(file, MINIMAL + "segment.bytes=1048576\n");

        assertThat(BrokerConfig.load(file).dynamicDefaults())
                .isEqualTo(Map.of("segment.bytes", "1048576"));

        assertRejected(MINIMAL + "segment.bytes=lots\n").contains(":6: segment.bytes='lots': ");
        assertRejected(MINIMAL + "segmnt.bytes=1\n").contains("did you mean segment.bytes?");
    }

    @Test
    void readsPerLoggerLevels() {
        var config =
                BrokerConfig.of(
                        Map.of(
                                "cluster.id", "0a0b0c0d-1111-2222-3333-444444444444",
                                "node.id", "1",
                                "data.dir", "d",
                                "quorum.voters", "1@127.0.0.1:1",
                                "logging.levels", "dev.weir=debug, org.apache.ratis=off"));

        assertThat(config.get(BrokerConfigKey.LOGGING_LEVELS))
                .isEqualTo(
                        Map.of(
                                "dev.weir",
                                LoggingLevel.DEBUG,
                                "org.apache.ratis",
                                LoggingLevel.OFF));
    }

    @Test
    void documentationMatchesKeyDefinitions() throws IOException {
        var page = Path.of("..", "docs", "reference", "configuration.md");
        if (Boolean.getBoolean("weir.docs.write")) {
            Files.writeString(page, ConfigurationDocGenerator.text());
        }

        assertThat(Files.readString(page))
                .as("run the test with -Dweir.docs.write=true to regenerate the page")
                .isEqualTo(ConfigurationDocGenerator.text());
    }

    private AbstractStringAssert<?> assertRejected(String content) {
        try {
            Files.writeString(file, content);
            BrokerConfig.load(file);
        } catch (ConfigException e) {
            return assertThat(e.getMessage());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        throw new AssertionError("accepted: " + content);
    }
}
