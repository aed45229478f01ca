// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaField;
import com.tngtech.archunit.core.domain.JavaMethod;

import dev.weir.time.Clock;
import dev.weir.time.Scheduler;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.time.InstantSource;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// Checks that the server modules declare no interfaces for reading the time or scheduling tasks
/// other than [Clock] and [Scheduler].
@Tag("long")
class TimeArchitectureTest {

    private static final String TIME_NAME =
            "(clock|now|time|nanoTime|wall|monotonic)(Clock|Time)?(Ms|Ns)?";

    private static final JavaClasses CLASSES =
            MainClasses.in(
                    "dev.weir.broker..",
                    "dev.weir.time..",
                    "dev.weir.address..",
                    "dev.weir.common..",
                    "dev.weir.file..",
                    "dev.weir.log..",
                    "dev.weir.mailbox..",
                    "dev.weir.metadata..",
                    "dev.weir.replica..");

    @Test
    void noOtherInterfaceSchedulesTasks() {
        // A coordinator's environment is its task queue, which orders delayed and immediate tasks.
        assertThat(interfacesWith(TimeArchitectureTest::takesDelayAndTask))
                .containsExactlyInAnyOrder("Scheduler", "CoordinatorEnvironment");
    }

    @Test
    void noOtherInterfaceReturnsTheTime() {
        assertThat(interfacesWith(TimeArchitectureTest::returnsTime)).containsExactly("Clock");
    }

    @Test
    void noFieldHoldsAClockOfAnotherType() {
        var fields =
                CLASSES.stream()
                        .filter(type -> !type.isAssignableTo(Clock.class))
                        .flatMap(type -> type.getFields().stream());
        assertThat(fields.filter(TimeArchitectureTest::suppliesTime))
                .as("fields that must be a Clock")
                .isEmpty();
    }

    private static Stream<String> interfacesWith(Predicate<JavaMethod> method) {
        return CLASSES.stream()
                .filter(type -> type.isInterface() && type.getMethods().stream().anyMatch(method))
                .map(JavaClass::getSimpleName);
    }

    private static boolean takesDelayAndTask(JavaMethod method) {
        var types = method.getRawParameterTypes().stream().map(JavaClass::getName).toList();
        return types.contains(Runnable.class.getName())
                && (types.contains("long") || types.contains(Duration.class.getName()));
    }

    private static boolean returnsTime(JavaMethod method) {
        return method.getName().matches(TIME_NAME)
                && method.getRawReturnType().isEquivalentTo(long.class);
    }

    private static boolean suppliesTime(JavaField field) {
        var type = field.getRawType();
        boolean isSupplier =
                type.isEquivalentTo(LongSupplier.class) || type.isEquivalentTo(Supplier.class);
        return type.isAssignableTo(InstantSource.class)
                || (isSupplier && field.getName().matches(TIME_NAME));
    }
}
