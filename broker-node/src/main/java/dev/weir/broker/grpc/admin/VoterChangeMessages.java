// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.admin;

import dev.weir.api.v1.AlterVotersRequest;
import dev.weir.api.v1.VoterChange;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.service.admin.voters.VoterChangeResult;
import dev.weir.broker.service.admin.voters.VoterChangeService;

/// Converts the messages of the `AlterVoters` and `ReplaceVoter` RPCs.
final class VoterChangeMessages {
    private VoterChangeMessages() {}

    /// Returns the number of steps that a request allows to be committed.
    static int maxSteps(AlterVotersRequest request) {
        if (request.getMaxSteps() < 0) {
            throw new ApiException(ApiError.badField("max_steps", "must not be negative"));
        }
        if (request.getValidateOnly()) {
            return 0;
        }
        return request.getMaxSteps() == 0 ? VoterChangeService.ALL_STEPS : request.getMaxSteps();
    }

    static VoterChange change(VoterChangeResult result) {
        var message =
                VoterChange.newBuilder()
                        .addAllPreviousVoters(result.previous())
                        .setCompletedSteps(result.completedSteps())
                        .addAllWarnings(result.warnings());
        for (var step : result.steps()) {
            message.addStepsBuilder()
                    .addAllVoters(step.voters())
                    .addAllAdded(step.added())
                    .addAllRemoved(step.removed());
        }
        return message.build();
    }
}
