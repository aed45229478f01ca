// SPDX-License-Identifier: Apache-2.0
package dev.weir.common;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/// Marks an enum whose constant names are stored on disk, or sent to other nodes or to clients.
///
/// Constants may be added, but not renamed or removed, because another version of Weir reads and
/// writes the same names. `EnumContractTest` enforces this.
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface StableConstants {

    /// Whether the ordinals are stored or sent. New constants must then be added at the end.
    boolean ordinals() default false;
}
