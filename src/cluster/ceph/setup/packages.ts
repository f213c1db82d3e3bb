/**
 * Installs the same Ceph release on each node in turn, for `ceph setup`.
 *
 * Proxmox has no API call that installs packages, so we run `pveceph install` in root's terminal or ask the user to
 * paste it. The job stores its progress per node, so after a crash it skips the finished nodes and resumes with the one
 * it was working on.
 */
import { requestEach } from '../../../core/parallel.ts'
import type { CallOptions } from '../../../proxmox/http/call-options.ts'
import type { Proxmox } from '../../../proxmox/port.ts'
import { installAsRoot, installByPaste } from '../../hosts/packages/install-packages.ts'
import type { StepContext } from './wait.ts'

/**
 * Returns the arguments for `pveceph install`. Uses the enterprise repository only if every node has a subscription.
 */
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

/** Installs Ceph on `nodes`, one at a time. `retryLine` is the chat command that errors suggest for trying again. */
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
