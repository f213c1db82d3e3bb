import type { CommandWords, PlanContext } from '../../core/command.ts'
import { someNode } from '../../core/evidence/node-liveness.ts'
import { type Bilingual, fill } from '../../core/language.ts'
import { shellOptions } from '../../core/shell.ts'
import { findDirectory, syncParams } from './realms.ts'

/** What `access realm test` and `access realm sync` have in common. */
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
  click: 'Datacenter → Permissions → Realms: select {realm}, click "Sync", choose the same options, then "{button}"',
} as const

export const syncText = {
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
    click:
      'Datacenter → Permissions → Realms: selecciona {realm}, clic en «Sync», elige las mismas opciones, después «{button}»',
  },
} satisfies Bilingual<typeof en>

type Context = PlanContext<{ realm: string; remove: boolean; enable: boolean }, CommandWords>

/**
 * The plan of a realm sync. `dry`: it is only tested, and nothing is changed.
 * @throws Refused as `findDirectory`
 */
export async function planSync({ args, proxmox, asker, signal }: Omit<Context, 'say'>, { dry }: { dry: boolean }) {
  const say = syncText[asker.language]
  const [realms, { nodes }, version] = await Promise.all([
    proxmox.accessRealms({ signal }),
    proxmox.resources({ signal }),
    proxmox.version({ signal }),
  ])
  const { realm } = findDirectory(args.realm, realms)
  const options = shellOptions(syncParams({ ...args, dry }, version))
  return {
    realm,
    node: someNode({ nodes }),
    shows: [
      { name: say.realm, value: realm },
      { name: say.gone, value: args.remove ? say.removed : say.kept },
    ],
    explain: {
      shell: [`pveum realm sync ${realm} ${options}`],
      clicks: [fill(say.click, { realm, button: dry ? 'Preview' : 'Sync' })],
    },
  }
}
