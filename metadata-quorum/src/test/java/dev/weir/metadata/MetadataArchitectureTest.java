// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/// Enforces the dependency rules of the metadata module and its packages with ArchUnit.
@Tag("long")
class MetadataArchitectureTest {

    private static final String ROOT = "dev.weir.metadata";
    private static final String RECORDS = "dev.weir.metadata.record";
    private static final String CODEC = "dev.weir.metadata.codec";
    private static final String IMAGE = "dev.weir.metadata.image";
    private static final String CONFIG = "dev.weir.metadata.config";
    private static final String BASELINE = "dev.weir.metadata.baseline";
    private static final String CORE = "dev.weir.metadata.controller.core";
    private static final String TIMING_CORE = "dev.weir.metadata.timing.core";
    private static final String WIRE = "dev.weir.metadata.controller.wire";
    private static final String LOG = "dev.weir.metadata.log";
    private static final String IDENTITY = "dev.weir.metadata.identity";
    private static final String PEER = "dev.weir.metadata.quorum.peer";
    private static final String PEER_CORE = PEER + ".core";
    private static final String SCHEMA = "dev.weir.metadata.v1";

    private static final JavaClasses CLASSES =
            new ClassFileImporter()
                    .withImportOption(new ImportOption.DoNotIncludeTests())
                    // Skip the generated classes, which are large and depend only on protobuf.
                    .withImportOption(location -> !location.contains("/dev/weir/metadata/v1/"))
                    .importPackages(ROOT);

    @Test
    void doesNotDependOnOtherModules() {
        noClasses()
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(
                        "dev.weir.api..",
                        "dev.weir.record..",
                        "dev.weir.log..",
                        "dev.weir.client..",
                        "dev.weir.broker..")
                .because(
                        "the metadata schema and the controller must be independent of the other"
                                + " modules")
                .check(CLASSES);
    }

    @Test
    void onlyTheQuorumPackageImportsRatis() {
        noClasses()
                .that()
                .resideOutsideOfPackages("dev.weir.metadata.quorum", PEER)
                .should()
                .dependOnClassesThat()
                .resideInAPackage("org.apache.ratis..")
                .because("a Ratis upgrade must affect only one adapter")
                .check(CLASSES);
    }

    @Test
    void recordsDoNotDependOnHigherLayers() {
        assertDependsOnlyOn(RECORDS, ROOT);
        assertDependsOnlyOn(
                CODEC, ROOT, RECORDS, SCHEMA, "com.google.protobuf", "java.io", "java.nio");
    }

    @Test
    void imageDependsOnlyOnRecords() {
        assertDependsOnlyOn(
                IMAGE,
                ROOT,
                RECORDS,
                CODEC,
                SCHEMA,
                "com.google.protobuf",
                "org.pcollections",
                "java.io",
                "java.nio");
    }

    @Test
    void configDependsOnlyOnRecordsAndImage() {
        assertDependsOnlyOn(CONFIG, RECORDS, IMAGE, "org.pcollections");
    }

    @Test
    void logInterfaceHasNoDependencies() {
        assertDependsOnlyOn(LOG, "java.io");
    }

    @Test
    void identityDependsOnlyOnFileApis() {
        assertDependsOnlyOn(
                IDENTITY, ROOT, "dev.weir.diskspace", "dev.weir.file", "java.io", "java.nio..");
    }

    @Test
    void historyDependsOnlyOnImagesAndFiles() {
        assertDependsOnlyOn(
                "dev.weir.metadata.history",
                ROOT,
                CODEC,
                IDENTITY,
                RECORDS,
                IMAGE,
                "dev.weir.diskspace",
                "dev.weir.file",
                "dev.weir.time",
                "java.io",
                "java.nio..");
    }

    @Test
    void watchDependsOnlyOnImages() {
        assertDependsOnlyOn(
                "dev.weir.metadata.watch", IMAGE, "com.google.errorprone.annotations.concurrent");
    }

    @Test
    void controllerShellUsesOnlyLogInterface() {
        assertDependsOnlyOn(
                "dev.weir.metadata.controller",
                ROOT,
                CORE,
                RECORDS,
                IMAGE,
                LOG,
                "com.google.errorprone.annotations.concurrent",
                "java.io",
                "java.net",
                "java.time",
                "org.slf4j");
    }

    @Test
    void commandCodecDependsOnlyOnCoreAndRecords() {
        assertDependsOnlyOn(WIRE, ROOT, CORE, RECORDS, CODEC, SCHEMA, "com.google.protobuf");
    }

    @Test
    void onlyCodecsDependOnSchema() {
        noClasses()
                .that()
                .resideOutsideOfPackages(SCHEMA, CODEC, IMAGE, WIRE, PEER)
                .should()
                .dependOnClassesThat()
                .resideInAPackage(SCHEMA)
                .because("the record encoding must be changeable without affecting other packages")
                .check(CLASSES);
    }

    @Test
    void controllerCoreIsDeterministic() {
        assertDependsOnlyOn(PEER_CORE);
        assertDependsOnlyOn(TIMING_CORE);
        assertDependsOnlyOn(BASELINE, RECORDS, IMAGE, "org.pcollections");
        assertDependsOnlyOn(
                CORE, RECORDS, CODEC, IMAGE, CONFIG, BASELINE, TIMING_CORE, "org.pcollections");
        noClasses()
                .that()
                .resideInAnyPackage(CORE, BASELINE, TIMING_CORE, PEER_CORE)
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("java.util.concurrent..", "java.time..", "java.io..")
                .orShould()
                .dependOnClassesThat()
                .haveFullyQualifiedName("java.util.HashMap")
                .orShould()
                .dependOnClassesThat()
                .haveFullyQualifiedName("java.util.HashSet")
                .orShould()
                .dependOnClassesThat()
                .haveFullyQualifiedName("java.util.Random")
                .orShould()
                .dependOnClassesThat()
                .haveFullyQualifiedName("java.lang.Thread")
                .orShould()
                .callMethod(System.class, "currentTimeMillis")
                .orShould()
                .callMethod(System.class, "nanoTime")
                .orShould()
                .callMethod(UUID.class, "randomUUID")
                .because(
                        "the same inputs must lead to the same decisions, in production and in the"
                                + " simulator")
                .check(CLASSES);
    }

    @Test
    void onlyShellAndQuorumDependOnCore() {
        classes()
                .that()
                .resideInAPackage(CORE)
                .should()
                .onlyHaveDependentClassesThat()
                .resideInAnyPackage(
                        CORE, WIRE, "dev.weir.metadata.controller", "dev.weir.metadata.quorum")
                .check(CLASSES);
    }

    private static void assertDependsOnlyOn(String packageName, String... others) {
        var allowed =
                new ArrayList<>(
                        List.of(
                                packageName,
                                "java.lang..",
                                "java.util..",
                                "org.jspecify.annotations",
                                "dev.weir.common.."));
        allowed.addAll(List.of(others));
        classes()
                .that()
                .resideInAPackage(packageName)
                .should()
                .onlyDependOnClassesThat()
                .resideInAnyPackage(allowed.toArray(String[]::new))
                .check(CLASSES);
    }
}
