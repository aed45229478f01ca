// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.remote.upload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.service.remote.RemoteStorage;
import dev.weir.broker.service.remote.UploadLane;
import dev.weir.common.limits.ResourceOwner;

import org.junit.jupiter.api.Test;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;

class JobSlotTest {

    private static final int ROUTINE_JOBS = 500;

    @Test
    void backlogOvertakesTheRoutineJobsOfItsOwnerAndRunsOnce() throws InterruptedException {
        try (var storage = new RemoteStorage(false)) {
            var owner = ResourceOwner.user("alice");
            var start = new CompletableFuture<Boolean>();
            var ended = new Semaphore(0);
            var routine = storage.uploadExecutor(owner, UploadLane.ROUTINE);
            var runs = new AtomicInteger();
            var overtaken = new AtomicInteger();
            for (int i = 0; i < ROUTINE_JOBS; i++) {
                routine.execute(
                        () -> {
                            start.join();
                            if (runs.get() == 0) {
                                LockSupport.parkNanos(50_000_000);
                            } else {
                                overtaken.incrementAndGet();
                            }
                            ended.release();
                        });
            }
            var slot = new JobSlot(lane -> storage.uploadExecutor(owner, lane), ended::release);
            slot.set(runs::incrementAndGet);
            slot.join(UploadLane.ROUTINE);
            slot.join(UploadLane.BACKLOG);
            routine.execute(ended::release);

            start.complete(true);
            ended.acquire(ROUTINE_JOBS + 2);

            assertThat(overtaken.get()).isGreaterThan(ROUTINE_JOBS / 4);
            assertThat(runs).hasValue(1);
            assertThat(slot.isBusy()).isFalse();
        }
    }
}
