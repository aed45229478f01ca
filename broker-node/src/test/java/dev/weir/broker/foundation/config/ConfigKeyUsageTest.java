// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.config;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaField;

import dev.weir.broker.MainClasses;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.List;

/// Checks in the bytecode that every broker configuration key is read outside the configuration
/// package.
@Tag("long")
class ConfigKeyUsageTest {

    private static final JavaClasses WEIR = MainClasses.in("dev.weir.broker..");

    @Test
    void everyKeyIsUsedOutsideValidation() {
        var keys =
                WEIR.get(BrokerConfigKey.class).getFields().stream()
                        .filter(field -> field.getRawType().isEquivalentTo(BrokerConfigKey.class))
                        .toList();

        assertThat(keys).hasSize(BrokerConfigKey.all().size());
        assertThat(keys).filteredOn(key -> !isUsed(key)).extracting(JavaField::getName).isEmpty();
    }

    private static boolean isUsed(JavaField key) {
        return key.getAccessesToSelf().stream().anyMatch(ConfigKeyUsageTest::leadsOutside);
    }

    /// Returns whether the key is read outside the configuration package, either directly or
    /// through an accessor.
    private static boolean leadsOutside(JavaAccess<?> read) {
        if (isOutside(read.getOriginOwner())) {
            return true;
        }
        return !read.getOrigin().getName().equals("exposedListeners")
                && !read.getOriginOwner().isEquivalentTo(IgnoredSettings.class)
                && callersOf(read).stream().anyMatch(ConfigKeyUsageTest::isOutside);
    }

    private static List<JavaClass> callersOf(JavaAccess<?> read) {
        return read.getOrigin().getAccessesToSelf().stream()
                .map(JavaAccess::getOriginOwner)
                .toList();
    }

    private static boolean isOutside(JavaClass type) {
        return !type.getPackageName().equals("dev.weir.broker.foundation.config");
    }
}
