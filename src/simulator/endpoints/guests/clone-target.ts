/** Simulates the checks of a clone's target node and storage, which are the same for VMs and containers. */
import { fail } from '../../base/fault.ts'
import { nodeByName } from '../../model/model.ts'
import { managerVersion } from '../../model/packages.ts'
import type { Context } from '../../requests/router.ts'
import { storageOn } from '../storage/storage-access.ts'
import { isShared } from '../storage/storage-types.ts'

/** The first version of pve-manager that keeps a guest's identity, and hands no guest to an older node. */
const IDENTITY_VERSION = '9.2.33'

/** @param target the node that the clone goes to, or `undefined` if it stays on the source's node */
export function checkCloneTarget(ctx: Context, target: string | undefined): void {
  if (target !== undefined) checkTargetNode(ctx, target)

  const storage = ctx.optStr('storage')
  if (storage === undefined) return

  // The source's node writes the copy, so it needs the storage too.
  const entry = storageOn(ctx.config, storage, ctx.node.name)
  if (target === undefined) return
  storageOn(ctx.config, storage, target)
  if (!isShared(entry)) throw fail(`can't clone to non-shared storage '${storage}'`)
}

function checkTargetNode({ sim, config, node }: Context, target: string): void {
  if (!config.corosync?.nodes.some(({ name }) => name === target)) throw fail(`no such cluster node '${target}'`)

  const keepsIdentity = (version: string) => version.localeCompare(IDENTITY_VERSION, 'en', { numeric: true }) >= 0
  const version = managerVersion(sim, nodeByName(sim, target) ?? node)
  if (keepsIdentity(version) || !keepsIdentity(managerVersion(sim, node))) return
  throw fail(
    `node '${target}' runs Proxmox VE ${version}, keeping the guest identity requires ${IDENTITY_VERSION} or newer - upgrade the node first`,
  )
}
