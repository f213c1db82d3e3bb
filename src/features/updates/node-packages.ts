/**
 * Finds, installs and verifies the package updates of one node for `node update`.
 *
 * Proxmox's API can list updates and refresh the package lists, but it can't install anything. So Quorum either runs
 * apt through a root login, or asks the user to paste a command into the node's shell. We can't see that shell, so the
 * command ends by refreshing the package lists. That creates a Proxmox task, which tells us that apt has succeeded.
 *
 * The package list and the time at which we began waiting are stored as job steps. After a crash, the job therefore
 * waits for the same packages, and also notices a command that was pasted while no worker was running.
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
import type { Verified } from '../../core/step-runner.ts'
import type { Proxmox } from '../../proxmox/port.ts'
import { requireSpareVotes } from './cluster-checks.ts'
import { findPendingKernel } from './pending-reboot.ts'
import { refreshPackageLists } from './refresh-lists.ts'
import { updateError } from './texts.ts'
import type { UpdateContext } from './update-job.ts'

/** What has to be done on one node. */
export interface NodeWork {
  node: string
  packages: string[]
  needsReboot: boolean
  /** Whether the node was already drained. If so, an earlier update may have been interrupted while apt was running. */
  wasDrained: boolean
}

/** How long we allow after the last package for dpkg's triggers, such as building the initramfs. */
const triggerSeconds = 120
/** How long we allow for apt's downloads, during which the list of updates doesn't change. */
const downloadSeconds = 600

/**
 * Refreshes the node's package lists and returns what needs to be done, as a stored job step.
 * @param iteration the node's 1-based position in the update, which keeps each node's stored result apart
 * @throws UserError if a repository can't be read or would upgrade Proxmox to another major version
 */
export async function findWork(context: UpdateContext, node: string, iteration: number): Promise<Verified<NodeWork>> {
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
  return context.step.verify('refresh', read, { key: iteration, hasChangesAfter: true })
}

export async function readPendingKernel(proxmox: Proxmox, node: string): Promise<string | undefined> {
  const [{ kernel }, packages] = await Promise.all([proxmox.hostStatus(node), proxmox.installedPackages(node)])
  return findPendingKernel(kernel, packages)
}

/** Returns the shell command for the user to paste. Its second half starts the task that signals apt's success. */
export const upgradeLine = (node: string): string =>
  shellLine`apt-get dist-upgrade && pvesh create /nodes/${node}/apt/update`

/** Runs the upgrade through a root login. With nothing to install, only checks that an earlier apt run has finished. */
export async function upgradeAsRoot(context: UpdateContext, work: NodeWork): Promise<void> {
  const installation = buildInstallation(context, work)
  if (work.packages.length > 0) return installAsRoot(context, installation)
  await context.step.run('install', () => requireAptFinished(context, installation))
}

/**
 * Waits until the user has run `upgradeLine`, which we detect from its refresh task.
 *
 * An upgrade that was started in some other way only counts if the API reports the state of all its packages, because a
 * package that it doesn't report on could still be waiting at a prompt.
 */
export async function upgradeByPaste(context: UpdateContext, work: NodeWork): Promise<void> {
  const { proxmox } = context
  const { node, packages } = work
  // There is nothing to wait for, unless an earlier update may have left apt running or a package unconfigured.
  if (packages.length === 0 && !work.wasDrained && (await areInstalled(proxmox, work))) return

  const since = await context.step.run('time', () => proxmox.nodeTime(node))
  let installedAtSeconds: number | undefined
  // Track the pending updates from poll to poll, with times in seconds on the node's clock. `changedAfter` is the time
  // of the last poll before their number dropped. A refresh from before then can't mark the end of apt's run.
  const progress = { pendingCount: packages.length, polledAt: since, changedAfter: since }

  async function isDone(): Promise<boolean> {
    const nowSeconds = await proxmox.nodeTime(node)
    const pending = await listPending(proxmox, work)
    if (pending.length < progress.pendingCount) progress.changedAfter = progress.polledAt
    progress.pendingCount = pending.length
    progress.polledAt = nowSeconds

    // Until the upgrade has begun, check the votes, so that we withdraw the command if a node fails. We stop checking
    // afterwards, because packages may restart corosync.
    const isUntouched = pending.length > 0 && pending.length === packages.length
    if (isUntouched) {
      const voters = await readVoters(proxmox, {})
      const { absentNodes = [] } = context.payload
      // If the votes couldn't be read but no node has gone offline, try again on the next poll.
      const isUnread = voters.unread !== undefined || listNodesWithView(voters.qdevice, 'unread').length > 0
      if (isUnread && voters.members.every((member) => isUp(member) || absentNodes.includes(member.name))) return false
      requireSpareVotes(voters, [node], absentNodes)
    }

    if (pending.length > 0) {
      // Some updates are still pending. A manual refresh or Proxmox's daily timer looks just like our command's
      // refresh, so wait a while before concluding that apt has finished and kept the rest back.
      const refreshedAt = await findRootRefresh(proxmox, node, progress.changedAfter)
      const quietSeconds = isUntouched ? downloadSeconds : triggerSeconds
      return refreshedAt !== undefined && nowSeconds - refreshedAt >= quietSeconds && areConfigured(proxmox, node)
    }

    // Nothing is pending. We are done once all packages are configured and the refresh task has appeared.
    const installed = await proxmox.installedPackages(node)
    if (installed.some(({ state }) => state !== 'Installed')) return false
    if ((await findRootRefresh(proxmox, node, progress.changedAfter)) !== undefined) return true

    // Without a refresh task, the upgrade was started in some other way. Accept it if the API lists every package as
    // installed, once dpkg's triggers have had time to finish.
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

/** Returns when root@pam last refreshed the package lists, or `undefined` if it hasn't since `sinceSeconds`. */
async function findRootRefresh(proxmox: Proxmox, node: string, sinceSeconds: number): Promise<number | undefined> {
  const refreshes = await proxmox.tasks(node, { source: 'all', typefilter: 'aptupdate', since: sinceSeconds })
  const byRoot = refreshes.filter(({ user, tokenid }) => user === 'root@pam' && tokenid === undefined)
  return byRoot.length > 0 ? Math.max(...byRoot.map(({ starttime }) => starttime)) : undefined
}

/** Returns the updates that aren't installed yet. After apt has succeeded, these are the ones it kept back. */
export async function listPending(proxmox: Proxmox, { node, packages }: NodeWork): Promise<string[]> {
  const listed = new Set((await proxmox.updates(node)).map(({ name }) => name))
  return packages.filter((name) => listed.has(name)).sort()
}

/** Returns whether dpkg has finished with every package that the API lists, so that none is left half installed. */
async function areConfigured(proxmox: Proxmox, node: string): Promise<boolean> {
  return (await proxmox.installedPackages(node)).every(({ state }) => state === 'Installed')
}

async function areInstalled(proxmox: Proxmox, work: NodeWork): Promise<boolean> {
  return (await listPending(proxmox, work)).length === 0 && areConfigured(proxmox, work.node)
}
