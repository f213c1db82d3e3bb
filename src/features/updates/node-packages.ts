/**
 * Finds, installs and reads back the package updates of one node.
 *
 * Proxmox's API can list updates and refresh the package lists, but cannot install anything. So Quorum either runs apt
 * through a root login, or asks a person to paste a line into the node's shell. It cannot see that shell, so the line
 * ends with a refresh of the lists, whose task shows that apt has succeeded.
 *
 * The list of packages and the time at which the wait began are stored as steps. After a crash the job waits for the
 * same packages, and also recognises a line that was pasted while no worker ran.
 */
import {
  installAsRoot,
  installByPaste,
  type PackageInstall,
  requireAptFinished,
} from '../../cluster/hosts/packages/install-packages.ts'
import { listNodesWithView } from '../../cluster/hosts/quorum.ts'
import { readVoters } from '../../cluster/hosts/voters.ts'
import { isUp } from '../../core/evidence/node-liveness.ts'
import { shellLine } from '../../core/shell.ts'
import type { Proxmox } from '../../proxmox/port.ts'
import { requireSpareVotes } from './cluster-checks.ts'
import { findPendingKernel } from './pending-reboot.ts'
import { refreshPackageLists } from './refresh-lists.ts'
import { updateError } from './texts.ts'
import type { UpdateContext } from './update-job.ts'

export interface NodeWork {
  node: string
  packages: string[]
  needsReboot: boolean
  /** An earlier update may have stopped here, in the middle of apt. */
  wasDrained: boolean
}

/** After the last package, dpkg still runs triggers such as building the initramfs. */
const triggerSeconds = 120
/** The list of updates does not change while apt downloads. */
const downloadSeconds = 600

/** @throws UserError if a repository cannot be read, or leads to another major version */
export async function findWork(context: UpdateContext, node: string, iteration: number): Promise<NodeWork> {
  const { proxmox, drains, job, payload } = context
  async function read(): Promise<NodeWork> {
    const aptError = await refreshPackageLists(context, node, iteration)
    if (aptError !== undefined) throw updateError('update-repositories', { node }, { raw: aptError })

    const updates = await proxmox.updates(node)
    const manager = updates.find(({ name }) => name === 'pve-manager')
    if (manager?.from && manager.from.split('.')[0] !== manager.to.split('.')[0]) {
      throw updateError('update-major', { node, version: manager.to })
    }
    return {
      node,
      packages: [...new Set(updates.map(({ name }) => name))],
      needsReboot: payload.mayReboot && (await readPendingKernel(proxmox, node)) !== undefined,
      wasDrained: (await drains.list(job.cluster)).some((drain) => drain.node === node),
    }
  }
  return context.runStep('refresh', read, iteration)
}

export async function readPendingKernel(proxmox: Proxmox, node: string): Promise<string | undefined> {
  const [{ kernel }, packages] = await Promise.all([proxmox.hostStatus(node), proxmox.installedPackages(node)])
  return findPendingKernel(kernel, packages)
}

/** The second command starts a task, which tells Quorum that the first one has ended well. */
export const upgradeLine = (node: string): string =>
  shellLine`apt-get dist-upgrade && pvesh create /nodes/${node}/apt/update`

export async function upgradeAsRoot(context: UpdateContext, work: NodeWork): Promise<void> {
  const installation = buildInstallation(context, work)
  if (work.packages.length > 0) return installAsRoot(context, installation)
  await context.runStep('install', () => requireAptFinished(context, installation))
}

/**
 * Waits for the task of `upgradeLine`. An upgrade that was started in another way counts only if the API shows the state of all
 * its packages, since any other one could still be waiting for an answer.
 */
export async function upgradeByPaste(context: UpdateContext, work: NodeWork): Promise<void> {
  const { proxmox } = context
  const { node, packages } = work
  if (packages.length === 0 && !work.wasDrained && (await areInstalled(proxmox, work))) return

  const since = await context.runStep('time', () => proxmox.nodeTime(node))
  let installedAtSeconds: number | undefined
  // `changedAfter` is the time of the last poll that still saw more pending packages.
  const progress = { pendingCount: packages.length, polledAt: since, changedAfter: since }

  async function isDone(): Promise<boolean> {
    const nowSeconds = await proxmox.nodeTime(node)
    const pending = await listPending(proxmox, work)
    if (pending.length < progress.pendingCount) progress.changedAfter = progress.polledAt
    progress.pendingCount = pending.length
    progress.polledAt = nowSeconds

    // The line is withdrawn if a node fails before anybody has pasted it. Later, packages may restart corosync.
    const isUntouched = pending.length > 0 && pending.length === packages.length
    if (isUntouched) {
      const voters = await readVoters(proxmox, {})
      const { absentNodes = [] } = context.payload
      // The next poll reads them again.
      const isUnread = voters.unread !== undefined || listNodesWithView(voters.qdevice, 'unread').length > 0
      if (isUnread && voters.members.every((member) => isUp(member) || absentNodes.includes(member.name))) return false
      requireSpareVotes(voters, [node], absentNodes)
    }

    if (pending.length > 0) {
      // A refresh by hand or by Proxmox's daily timer looks like that of the line. Time shows that apt has kept the rest back.
      const refreshedAt = await findRootRefresh(proxmox, node, progress.changedAfter)
      const quietSeconds = isUntouched ? downloadSeconds : triggerSeconds
      return refreshedAt !== undefined && nowSeconds - refreshedAt >= quietSeconds && areConfigured(proxmox, node)
    }

    const installed = await proxmox.installedPackages(node)
    if (installed.some(({ state }) => state !== 'Installed')) return false
    if ((await findRootRefresh(proxmox, node, progress.changedAfter)) !== undefined) return true

    const installedNames = installed.map(({ name }) => name)
    if (packages.length === 0 || !packages.every((name) => installedNames.includes(name))) return false
    installedAtSeconds ??= nowSeconds
    return nowSeconds - installedAtSeconds >= triggerSeconds
  }

  await installByPaste(context, { ...buildInstallation(context, work), isDone })
}

function buildInstallation({ proxmox, payload }: UpdateContext, work: NodeWork): PackageInstall {
  return {
    node: work.node,
    iteration: 1,
    program: { command: 'upgrade' },
    lines: [upgradeLine(work.node)],
    retryLine: payload.retryLine,
    isDone: () => areInstalled(proxmox, work),
    hasEndedWell: () => areConfigured(proxmox, work.node),
  }
}

/** When root last refreshed the package lists, if that was after `sinceSeconds`. */
async function findRootRefresh(proxmox: Proxmox, node: string, sinceSeconds: number): Promise<number | undefined> {
  const refreshes = await proxmox.tasks(node, { source: 'all', typefilter: 'aptupdate', since: sinceSeconds })
  const byRoot = refreshes.filter(({ user, tokenid }) => user === 'root@pam' && tokenid === undefined)
  return byRoot.length > 0 ? Math.max(...byRoot.map(({ starttime }) => starttime)) : undefined
}

/** The updates that are not installed. After apt has ended well, these are the ones that it has kept back. */
export async function listPending(proxmox: Proxmox, { node, packages }: NodeWork): Promise<string[]> {
  const listed = new Set((await proxmox.updates(node)).map(({ name }) => name))
  return packages.filter((name) => listed.has(name)).sort()
}

async function areConfigured(proxmox: Proxmox, node: string): Promise<boolean> {
  return (await proxmox.installedPackages(node)).every(({ state }) => state === 'Installed')
}

async function areInstalled(proxmox: Proxmox, work: NodeWork): Promise<boolean> {
  return (await listPending(proxmox, work)).length === 0 && areConfigured(proxmox, work.node)
}
