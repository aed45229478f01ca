// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;

import dev.weir.remote.store.ObjectStore;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.Random;

@Tag("long")
class RemoteStorageArchitectureTest {

    private static final JavaClasses CLASSES =
            new ClassFileImporter()
                    .withImportOption(new ImportOption.DoNotIncludeTests())
                    .importPackages("dev.weir.remote");

    @Test
    void onlyTheS3StoreUsesTheSdk() {
        noClasses()
                .that()
                .haveNameNotMatching("dev\\.weir\\.remote\\.store\\.S3.*")
                .should()
                .dependOnClassesThat()
                .resideInAPackage("software.amazon..")
                .because("a node without a bucket must not load the SDK")
                .check(CLASSES);
    }

    @Test
    void formatsAndCoresArePure() {
        noClasses()
                .that()
                .resideInAnyPackage("dev.weir.remote.format..", "dev.weir.remote.core..")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(
                        "java.io..",
                        "java.net..",
                        "java.nio.file..",
                        "java.nio.channels..",
                        "java.util.concurrent..",
                        "java.util.random..",
                        "dev.weir.time..")
                .orShould()
                .dependOnClassesThat()
                .belongToAnyOf(System.class, Thread.class, Random.class, ObjectStore.class)
                .check(CLASSES);
    }
}
