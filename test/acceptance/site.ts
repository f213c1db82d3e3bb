/**
 * Reads the connection details of the cluster under test (the site) from the folder that `quorum setup` has written.
 *
 * We only keep what is needed to reach one cluster and its power devices. The user's chats, people, phones, UPS,
 * heartbeat, Redis and key are dropped, so that the acceptance test can't touch them.
 */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { CliError } from '../../src/app/cli-error.ts'
import { readTlsTrust } from '../../src/app/clusters.ts'
import { hostOf, isLoopback } from '../../src/config/address.ts'
import { readEnvFiles } from '../../src/config/env-file.ts'
import { loadConfig } from '../../src/config.ts'
import type { Secret } from '../../src/core/secret.ts'
import type { Terminal } from './terminal.ts'

export interface Token {
  id: string
  secret: Secret
}

export type Site = ReturnType<typeof readSite>

interface Source {
  folder: string
  /** The name of the cluster to test. May be omitted if quorum.yaml only has one. */
  cluster?: string | undefined
  join?: boolean | undefined
}

export function readSite(source: Source, shellEnv: NodeJS.ProcessEnv, { translate }: Terminal) {
  const path = join(source.folder, 'quorum.yaml')
  if (!existsSync(path)) throw new CliError(translate('noSetup', { path }))

  // Only load root's passwords for `--join`, since nothing else needs them.
  const role = source.join ? 'root-worker' : 'worker'
  const env = { ...shellEnv, ...readEnvFiles({ ...shellEnv, QUORUM_CONFIG: path }, [role]).variables }
  const { clusters, hosts, power } = loadConfig({ role, env, path })

  const isOnlyCluster = clusters.length === 1
  const cluster = clusters.find(({ name }) => (source.cluster ? name === source.cluster : isOnlyCluster))
  if (!cluster) throw new CliError(translate('whichCluster', { names: clusters.map(({ name }) => name).join(', ') }))

  const { endpoints, tls, runsQuorumOn } = cluster
  const { read, act } = cluster.tokens
  const findDevice = (wanted: string) =>
    Object.entries(power).find(([key]) => key.toLowerCase() === wanted.toLowerCase())?.[1]
  return {
    endpoints,
    tls,
    runsQuorumOn,
    trust: readTlsTrust(cluster),
    tokens: { read: (read ?? act)!, act: (act ?? read)! },
    /** True for a simulator. The addresses that its nodes announce may belong to real machines. */
    isOnLoopback: endpoints.every((endpoint) => isLoopback(hostOf(new URL(endpoint)))),
    rootPassword: cluster.root?.password?.reveal() ?? env.PVE_ROOT_PASSWORD,
    /** A root password that applies to every host, unlike the one in quorum.yaml, which is only for members. */
    commonPassword: shellEnv.PVE_ROOT_PASSWORD,
    // With several clusters, skip hosts and power devices that specify no cluster, since they may belong to another.
    hosts: hosts.filter((host) => isOnlyCluster || host.cluster === cluster.name),
    findPowerDevice: (node: string) =>
      findDevice(`${cluster.name}/${node}`) ?? (isOnlyCluster ? findDevice(node) : undefined),
  }
}
