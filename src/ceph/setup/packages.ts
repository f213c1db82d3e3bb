/** Installs the same release of Ceph on every node. */

import type { CallOptions, Proxmox, Version } from '../../proxmox/port.ts'
import { installAsRoot, installByPaste } from '../../updates/install-packages.ts'
import type { StepContext } from './wait.ts'

const releaseNames: Readonly<Record<number, string>> = {
  15: 'octopus',
  16: 'pacific',
  17: 'quincy',
  18: 'reef',
  19: 'squid',
  20: 'tentacle',
}

function defaultRelease({ major, minor }: Version): string {
  if (major >= 9) return 'squid'
  if (major === 8) return minor >= 1 ? 'reef' : 'quincy'
  return 'pacific'
}

/** The arguments of `pveceph install` for these nodes. The enterprise repository needs a subscription on each of them. */
export async function chooseInstallOptions(
  proxmox: Proxmox,
  nodes: string[],
  options?: CallOptions,
): Promise<string[]> {
  const [{ version }, cephVersions, subscriptions] = await Promise.all([
    proxmox.capabilities(options),
    proxmox.cephVersions(options),
    Promise.all(nodes.map((node) => proxmox.subscription(node, options))),
  ])
  const installed = Object.entries(cephVersions).filter(([node]) => !nodes.includes(node))
  const [release = defaultRelease(version)] = installed.flatMap(
    ([, number]) => releaseNames[Number.parseInt(number, 10)] ?? [],
  )
  if (version.major < 8) return ['--version', release]
  const repository = subscriptions.every((status) => status === 'active') ? 'enterprise' : 'no-subscription'
  return ['--version', release, '--repository', repository]
}

export const installLine = (options: string[]): string => ['pveceph install', ...options].join(' ')

export async function installCeph(
  context: StepContext<'install'>,
  nodes: string[],
  options: string[],
  retryLine: string,
): Promise<void> {
  const install = context.payload.hasRoot ? installAsRoot : installByPaste
  for (const [i, node] of nodes.entries()) {
    await install(context, {
      node,
      round: i + 1,
      retryLine,
      program: { command: 'ceph_install', options },
      lines: [installLine(options)],
      isDone: async () => (await context.proxmox.cephState(node)).state !== 'not-installed',
    })
  }
}
