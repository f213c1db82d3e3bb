import type { CallOptions, Proxmox } from './port.ts'

/** Calls about the whole cluster, which a node without quorum answers with its last known data. */
const clusterCalls = [
  'clusterStatus',
  'votes',
  'resources',
  'haStatus',
  'managerStatus',
  'haResources',
  'haRules',
  'haGroups',
  'clusterOptions',
  'storageConfig',
  'clusterTasks',
] as const

/** How long the result of a check is valid. */
const validForMs = 2_000
/** How long the other nodes get to answer. A node without power does not refuse a connection: it lets it time out. */
const otherNodesTimeoutMs = 1_500
/** For this long after no other node has answered, they are asked without waiting for them. */
const knownDeadForMs = 60_000

/**
 * A client that asks another node if the first one has no quorum, because that one would show old data and the other nodes
 * as offline. If no node has quorum, its answer is returned. Costs one more request every two seconds.
 */
export function withQuorumCheck(proxmox: Proxmox, now: () => number): Proxmox {
  let found: { at: number; avoid: Promise<readonly string[]> } | undefined
  let othersDeadUntilMs = 0

  const nodesToAvoid = (): Promise<readonly string[]> => {
    if (!found || now() - found.at >= validForMs) {
      // If the check fails, the call itself fails as well and reports the error.
      found = { at: now(), avoid: findNodeWithoutQuorum().catch(() => []) }
    }
    return found.avoid
  }

  async function findNodeWithoutQuorum(): Promise<string[]> {
    const first = await proxmox.clusterStatus()
    if (first.cluster?.quorate !== false) {
      othersDeadUntilMs = 0
      return []
    }

    const here = first.members.filter(({ local, online }) => local || online).map(({ name }) => name)
    const areOthersKnownDead = now() < othersDeadUntilMs
    const isQuorateElsewhere = askOtherNodes(here)
    if (areOthersKnownDead) return []
    return (await isQuorateElsewhere) ? here : []
  }

  async function askOtherNodes(here: readonly string[]): Promise<boolean> {
    const statuses = await proxmox.otherStatuses(here, { timeoutMs: otherNodesTimeoutMs })
    othersDeadUntilMs = statuses.length === 0 ? now() + knownDeadForMs : 0
    return statuses.some(({ cluster }) => cluster?.quorate)
  }

  const checked = Object.fromEntries(
    clusterCalls.map((name) => {
      const call: (options?: CallOptions) => Promise<unknown> = proxmox[name]
      return [
        name,
        async (options?: CallOptions) =>
          call(options?.avoid || options?.prefer ? options : { ...options, avoid: await nodesToAvoid() }),
      ]
    }),
  ) as Pick<Proxmox, (typeof clusterCalls)[number]>
  return { ...proxmox, ...checked }
}
