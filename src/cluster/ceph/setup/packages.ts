/**
 * Installs the same release of Ceph on every node, one node after the other.
 *
 * No API call installs packages, so `pveceph install` runs in root's terminal, or a person pastes it. Each node has its
 * own stored step: after a crash the job skips the finished nodes and continues with the one that it was at.
 */
import { requestEach } from '../../../core/parallel.ts'
import type { CallOptions } from '../../../proxmox/http/call-options.ts'
import type { Proxmox } from '../../../proxmox/port.ts'
import { installAsRoot, installByPaste } from '../../hosts/packages/install-packages.ts'
import type { StepContext } from './wait.ts'

/** The arguments of `pveceph install` for these nodes. The enterprise repository needs a subscription on each of them. */
export async function chooseInstallOptions(
  proxmox: Proxmox,
  nodes: string[],
  release: string,
  options?: CallOptions,
): Promise<string[]> {
  const [{ version }, subscriptions] = await Promise.all([
    proxmox.capabilities(options),
    requestEach(nodes, (node) => proxmox.subscription(node, options)),
  ])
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
  for (const [index, node] of nodes.entries()) {
    await install(context, {
      node,
      iteration: index + 1,
      retryLine,
      program: { command: 'ceph_install', options },
      lines: [installLine(options)],
      isDone: async () => (await context.proxmox.cephState(node)).state !== 'not-installed',
    })
  }
}
