# Argo CD health checks for Ottla's kinds. Paste the entries of `data` into the ConfigMap argocd-cm, or run:
#   kubectl patch configmap argocd-cm -n argocd --patch-file health-checks.yaml
# The script uses no Lua library, so it does not need resource.customizations.useOpenLibs.
data:
  resource.customizations.health.ottla.dev_KafkaCluster: &ottla-health |
    local status = obj.status or {}
    local conditions = {}
    for _, condition in ipairs(status.conditions or {}) do
      conditions[condition.type] = condition
    end
    local function is(name, value)
      return conditions[name] ~= nil and conditions[name].status == value
    end
    local function health(state, condition)
      return {status = state, message = condition.message or condition.reason or ""}
    end

    local ready = conditions.Ready
    if ready == nil or status.observedGeneration ~= obj.metadata.generation then
      return {status = "Progressing", message = "waiting for the operator to observe this generation"}
    end
    if is("Stalled", "True") then
      return health("Degraded", conditions.Stalled)
    end
    if obj.metadata.deletionTimestamp ~= nil then
      return {status = "Progressing", message = "waiting for the deletion to complete"}
    end
    if ready.reason == "Stopped" or ready.reason == "ClusterStopped" then
      return health("Suspended", ready)
    end
    local is_held = ready.reason == "Paused" or ready.reason == "WaitingForApproval"
      or ready.reason == "WaitingForWindow"
    -- A cluster that is starting or restarting may be unavailable; one with nothing in progress may not.
    if is("Available", "False") and (is_held or ready.status == "True") then
      return health("Degraded", conditions.Available)
    end
    -- These outages count whatever else is in progress, once a pod has been ready (the cluster then has status.image).
    local outages = {QuorumLost = true, PartitionsWithoutLeader = true, PartitionsUnderMinIsr = true, VolumeFull = true}
    if is("Available", "False") and outages[conditions.Available.reason] and status.image ~= nil
      and ready.reason ~= "Restarting" then
      return health("Degraded", conditions.Available)
    end
    if ready.reason == "TopicUnavailable" then
      return health("Degraded", ready)
    end
    if is_held then
      return health("Suspended", ready)
    end
    -- A link that was promoted or has failed over is not Ready, but has reached the state in its spec.
    if ready.status == "True" or not is("Reconciling", "True") and (is("Promoted", "True") or is("FailedOver", "True")) then
      return health("Healthy", ready)
    end
    return health("Progressing", ready)
  resource.customizations.health.ottla.dev_KafkaExternalCluster: *ottla-health
  resource.customizations.health.ottla.dev_KafkaTopic: *ottla-health
  resource.customizations.health.ottla.dev_KafkaUser: *ottla-health
  resource.customizations.health.ottla.dev_KafkaGroup: *ottla-health
  resource.customizations.health.ottla.dev_KafkaSchema: *ottla-health
  resource.customizations.health.ottla.dev_KafkaMirrorLink: *ottla-health
  resource.customizations.health.ottla.dev_KafkaConnect: *ottla-health
  resource.customizations.health.ottla.dev_KafkaConnector: *ottla-health
