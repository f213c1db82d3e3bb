/**
 * The planning logic that `access realm test` and `access realm sync` share. Both sync users and groups from an Active
 * Directory or LDAP server into a Proxmox realm, but the test only does a dry run.
 */
import type { CommonPlanContext } from '../../core/command.ts'
import { pickClockNode } from '../../core/evidence/node-liveness.ts'
import { defineTexts, interpolate } from '../../core/language.ts'
import { shellOptions } from '../../core/shell.ts'
import { describeSyncedGroups, selectSyncedGroups } from './realm-members.ts'
import { findDirectory, syncParams } from './realms.ts'

const en = {
  args: {
    realm: 'A realm of type ad or ldap',
    remove: 'Also remove users that are no longer in the directory, with their permissions',
    enable: 'New users can log in at once',
  },
  realm: 'Realm',
  gone: 'Users no longer in the directory',
  removed: 'removed, with their permissions',
  kept: 'kept',
  members:
    'The members of each group follow the directory: whoever joined it there gains its permissions, and whoever is not in it there loses them. A test cannot show who; the result of the sync does.',
  click: 'Datacenter → Permissions → Realms: select {realm}, click "Sync", choose the same options, then "{button}"',
} as const

export const syncText = defineTexts({
  en,
  es: {
    args: {
      realm: 'Un dominio de tipo ad o ldap',
      remove: 'Eliminar también a los usuarios que ya no están en el directorio, con sus permisos',
      enable: 'Los usuarios nuevos pueden iniciar sesión enseguida',
    },
    realm: 'Dominio',
    gone: 'Usuarios que ya no están en el directorio',
    removed: 'se eliminan, con sus permisos',
    kept: 'se conservan',
    members:
      'Los miembros de cada grupo siguen al directorio: quien entró al grupo allí gana sus permisos, y quien no está en él allí los pierde. Una prueba no puede mostrar quiénes; el resultado de la sincronización sí.',
    click:
      'Datacenter → Permissions → Realms: selecciona {realm}, clic en «Sync», elige las mismas opciones, después «{button}»',
  },
})

type Context = CommonPlanContext<{ realm: string; remove: boolean; enable: boolean }>

/**
 * Builds the plan for a realm sync, or for a dry run that changes nothing if `dry` is set.
 * @throws UserError if `findDirectory` rejects the realm
 */
export async function planSync({ args, proxmox, caller, signal }: Context, { dry }: { dry: boolean }) {
  const texts = syncText[caller.language]
  const [realms, { nodes }, version, groups, acl] = await Promise.all([
    proxmox.accessRealms({ signal }),
    proxmox.resources({ signal }),
    proxmox.version({ signal }),
    proxmox.accessGroups({ signal }),
    proxmox.accessList({ signal }),
  ])
  const { realm } = findDirectory(args.realm, realms)
  const options = shellOptions(syncParams({ ...args, dry }, version))
  return {
    realm,
    // The job doesn't belong to any node, so pick an online one to run the sync.
    node: pickClockNode({ nodes }),
    fields: [
      { name: texts.realm, value: realm },
      { name: texts.gone, value: args.remove ? texts.removed : texts.kept },
      ...describeSyncedGroups(selectSyncedGroups(groups, realm), acl, caller.language),
    ],
    explain: {
      shell: [`pveum realm sync ${realm} ${options}`],
      clicks: [interpolate(texts.click, { realm, button: dry ? 'Preview' : 'Sync' })],
    },
  }
}
