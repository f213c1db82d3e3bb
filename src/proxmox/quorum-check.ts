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

/**
 * A client that asks another node if the first one has no quorum, because that one would show old data and the other nodes
 * as offline. If no node has quorum, its answer is returned. Costs one more request every two seconds.
 */
export function withQuorumCheck(proxmox: Proxmox, now: () => number): Proxmox {
  let found: { at: number; avoid: Promise<readonly string[]> } | undefined

  const nodesToAvoid = (): Promise<readonly string[]> => {
    if (!found || now() - found.at >= validForMs) {
      // If the check fails, the call itself fails as well and reports the error.
      found = { at: now(), avoid: findNodeWithoutQuorum().catch(() => []) }
    }
    return found.avoid
  }

  async function findNodeWithoutQuorum(): Promise<string[]> {
    const first = await proxmox.clusterStatus()
    if (first.cluster?.quorate !== false) return []
    const here = first.members.filter(({ local, online }) => local || online).map(({ name }) => name)
    const second = await proxmox.clusterStatus({ avoid: here })
    return second.cluster?.quorate ? here : []
  }

  const checked = Object.fromEntries(
    clusterCalls.map((name) => {
      const call: (o?: CallOptions) => Promise<unknown> = proxmox[name]
      return [name, async (o?: CallOptions) => call(o?.avoid || o?.prefer ? o : { ...o, avoid: await nodesToAvoid() })]
    }),
  ) as Pick<Proxmox, (typeof clusterCalls)[number]>
  return { ...proxmox, ...checked }
}
