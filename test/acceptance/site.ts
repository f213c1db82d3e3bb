/**
 * Reads the folder that `quorum setup` has written, and keeps only how to reach one cluster and its power devices. Chats,
 * people, phones, the UPS, the heartbeat, Redis and the key are left behind, so a run cannot reach them.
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
  cluster?: string | undefined
  join?: boolean | undefined
}

export function readSite(source: Source, shell: NodeJS.ProcessEnv, { translate }: Terminal) {
  const path = join(source.folder, 'quorum.yaml')
  if (!existsSync(path)) throw new CliError(translate('noSetup', { path }))

  // Only a join needs root's passwords.
  const role = source.join ? 'root-worker' : 'worker'
  const env = { ...shell, ...readEnvFiles({ ...shell, QUORUM_CONFIG: path }, [role]).variables }
  const { clusters, hosts, power } = loadConfig({ role, env, path })

  const isAlone = clusters.length === 1
  const cluster = clusters.find(({ name }) => (source.cluster ? name === source.cluster : isAlone))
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
    /** A simulator, whose nodes announce addresses that may belong to real machines. */
    isOnLoopback: endpoints.every((endpoint) => isLoopback(hostOf(new URL(endpoint)))),
    rootPassword: cluster.root?.password?.reveal() ?? env.PVE_ROOT_PASSWORD,
    /** Given for every host, unlike the password that quorum.yaml has for the members. */
    commonPassword: shell.PVE_ROOT_PASSWORD,
    // With several clusters, a host or a device that names none may be another cluster's.
    hosts: hosts.filter((host) => isAlone || host.cluster === cluster.name),
    findPowerDevice: (node: string) =>
      findDevice(`${cluster.name}/${node}`) ?? (isAlone ? findDevice(node) : undefined),
  }
}
