package io.blipmq.core.admin;

import io.blipmq.api.GroupSettings;
import io.blipmq.core.delivery.status.Progress;

/** The settings that are in force for a group, and its progress across all its topics. */
public record GroupStatus(GroupSettings settings, Progress progress) {}
