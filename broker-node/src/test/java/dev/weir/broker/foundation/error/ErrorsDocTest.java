// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.error;

import static org.assertj.core.api.Assertions.assertThat;

import static java.util.stream.Collectors.toSet;

import dev.weir.broker.GeneratedDocChecker;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Checks that `docs/reference/errors.md` matches the code, and that every error reason that a
/// single node can return has a test.
class ErrorsDocTest {

    /// The error reasons that a single node cannot return in a test, each with an explanation.
    /// Every other reason must appear in a test that runs a node.
    private static final Map<ErrorReason, String> UNREACHABLE_ON_ONE_NODE =
            new EnumMap<>(
                    Map.of(
                            ErrorReason.NOT_ENOUGH_REPLICAS,
                            "on a single node, min.insync.replicas is capped at the one replica,"
                                    + " which is in sync while it is the leader",
                            ErrorReason.HIGH_WATERMARK_NOT_READY,
                            "a sole replica's log is fully durable after recovery, so its high"
                                    + " watermark is known as soon as it becomes the leader",
                            ErrorReason.NO_CONTROLLER,
                            "a sole voter is the controller for as long as it accepts calls",
                            ErrorReason.CHANGE_OUTCOME_UNKNOWN,
                            "requires a controller that fails while the calling node keeps running",
                            ErrorReason.UNAUTHENTICATED,
                            "requires a node with certificates; see GrpcAuthenticationTest",
                            ErrorReason.NOT_COORDINATOR,
                            "requires a second node that takes over a group",
                            ErrorReason.UNSUPPORTED,
                            "requires nodes of two different versions",
                            ErrorReason.INTERNAL_ERROR,
                            "requires a bug, and known bugs are fixed"));

    private static List<String> testsUsingNode = List.of();

    static {
        UNREACHABLE_ON_ONE_NODE.put(
                ErrorReason.REMOTE_STORAGE_UNAVAILABLE,
                "requires an object store that fails; see RemoteReadFaultsTest");
        UNREACHABLE_ON_ONE_NODE.put(
                ErrorReason.QUOTA_EXCEEDED,
                "ClientQuotasTest covers it on a cluster, together with forwarding");
        UNREACHABLE_ON_ONE_NODE.put(
                ErrorReason.INSUFFICIENT_DISK_SPACE,
                "requires a second node as the target; see ReassignmentApiTest");
        UNREACHABLE_ON_ONE_NODE.put(
                ErrorReason.NODE_UNREACHABLE,
                "requires a second node that is down; see RetentionCommandsTest");
    }

    @Test
    void errorsDocMatchesCode() throws IOException {
        GeneratedDocChecker.check("reference/errors.md", ErrorsDocGenerator.text());
    }

    @ParameterizedTest
    @EnumSource
    void everyReasonIsValidForErrorInfo(ErrorReason reason) {
        assertThat(reason.name()).matches("[A-Z][A-Z0-9_]+[A-Z0-9]").hasSizeLessThanOrEqualTo(63);
        assertThat(reason.description() + reason.remedy()).doesNotContain("|").doesNotContain("\n");
    }

    @ParameterizedTest
    @EnumSource
    void everyReasonReachableOnOneNodeHasTest(ErrorReason reason) {
        var expected =
                Pattern.compile("ErrorReason\\." + reason + "\\b|\"" + reason + "\"").asPredicate();

        assertThat(testsUsingNode.stream().anyMatch(expected))
                .as("a test that runs a node and expects %s", reason)
                .isEqualTo(!UNREACHABLE_ON_ONE_NODE.containsKey(reason));
    }

    @Test
    void docListsExactlyTheErrorMetadataKeys() throws IOException {
        var carried = new TreeSet<String>();
        for (var module : List.of("../broker-services", ".")) {
            try (var files = Files.walk(Path.of(module, "src/main/java/dev/weir/broker"))) {
                files.filter(file -> file.toString().endsWith(".java"))
                        .flatMap(file -> metadataKeys(text(file)))
                        .forEach(carried::add);
            }
        }
        var rows =
                ErrorsDocGenerator.text()
                        .lines()
                        .dropWhile(line -> !line.startsWith("## Values"))
                        .filter(line -> line.startsWith("| `"))
                        .map(line -> line.substring(0, line.indexOf('|', 1)));

        assertThat(rows.flatMap(cell -> names("`(\\w+)`", cell)).collect(toSet()))
                .isEqualTo(carried);
    }

    /// Returns the keys that a source file adds to errors, as literals or as its own constants.
    private static Stream<String> metadataKeys(String source) {
        return Stream.concat(
                names("\\.with\\(\\s*\"(\\w+)\"", source),
                names("\\.with\\(\\s*([A-Z_]+),", source)
                        .flatMap(name -> names("String " + name + " = \"(\\w+)\"", source)));
    }

    private static Stream<String> names(String regex, String text) {
        return Pattern.compile(regex).matcher(text).results().map(found -> found.group(1));
    }

    @BeforeAll
    static void readTestsUsingNode() throws IOException {
        var usesSingleNode =
                Pattern.compile("TestCluster\\s*\\.singleNode|@SharedCluster[\\w ]* TestNode ");
        try (var files = Files.walk(Path.of("..", "integration-tests", "src", "test", "java"))) {
            testsUsingNode =
                    files.filter(file -> file.toString().endsWith("Test.java"))
                            .map(ErrorsDocTest::text)
                            .filter(usesSingleNode.asPredicate())
                            .toList();
        }
    }

    private static String text(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
