// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;

import java.util.regex.Pattern;

/// Imports the handwritten main classes of this module and of the modules that it uses. The tests
/// share the result, because an import takes many seconds.
public final class MainClasses {

    /// The classes that are generated from `.proto` files, which are large and slow to import.
    private static final Pattern GENERATED = Pattern.compile(".*/dev/weir/.*/v1/[^/]*");

    public static final JavaClasses ALL =
            new ClassFileImporter()
                    .withImportOption(new ImportOption.DoNotIncludeTests())
                    .withImportOption(location -> !location.contains("-tests.jar"))
                    .withImportOption(location -> !location.matches(GENERATED))
                    .importPackages("dev.weir");

    private MainClasses() {}

    /// Returns the classes in the packages that match ArchUnit's patterns, such as
    /// `dev.weir.log..`.
    public static JavaClasses in(String... packages) {
        return ALL.that(resideInAnyPackage(packages));
    }
}
