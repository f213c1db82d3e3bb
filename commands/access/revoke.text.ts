/** The texts, phrases and examples of `access revoke`. */
import { accessArgs } from '../../src/cluster/access/describe.ts'
import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Remove a role of a user, group or token on a path',
    act: 'Revoke access',
    aliases: [],
    args: { ...accessArgs.en, role: 'One role. Default: all that they have there' },
    strings: {
      title: 'Remove {roles} of {who} on {path}',
      ours: "These are Quorum's own permissions: commands that need them will fail.",
      above: 'Inherited roles then apply on this path again: {roles}.',
      nothingLost: '{who} keeps the same privileges through {roles}.',
      clickSelect: 'Datacenter → Permissions: select the entry {path}, {who}, {role}',
      clickRemove: 'Click "Remove", and confirm',
    },
    errors: {
      'access-not-there': {
        says: '{who} has no such entry on {path}. Entries of {who}: {there}.',
        hint: 'access list {who}',
      },
    },
  },
  es: {
    summary: 'Quitar un rol de un usuario, grupo o token en una ruta',
    act: 'Revocar acceso',
    aliases: ['revocar'],
    args: { ...accessArgs.es, role: 'Un rol. Por defecto: todos los que tiene ahí' },
    strings: {
      title: 'Quitar {roles} de {who} en {path}',
      ours: 'Son los permisos del propio Quorum: los comandos que los necesitan fallarán.',
      above: 'En esta ruta se vuelven a aplicar los roles heredados: {roles}.',
      nothingLost: '{who} conserva los mismos privilegios por {roles}.',
      clickSelect: 'Datacenter → Permissions: selecciona la entrada {path}, {who}, {role}',
      clickRemove: 'Clic en «Remove», y confirma',
    },
    errors: {
      'access-not-there': '{who} no tiene esa entrada en {path}. Entradas de {who}: {there}.',
    },
  },
})

export const phrases: Phrases = {
  en: [
    '(revoke|remove) proxmox (access|permissions)',
    ['revoke the access of {grantee} to {scope}', 'who:{grantee} path:{scope} role:{role}'],
  ],
  es: ['revocar acceso en proxmox'],
}

export const examples: Example[] = [
  { input: 'access revoke ana@pve path:/vms/101', plans: 'access-change' },
  { input: 'access revoke ana@pve path:/vms/101 role:PVEVMAdmin', refuses: 'access-not-there' },
  { input: 'access revoke quorum@pve path:/', refuses: 'access-ours' },
  { input: 'access revoke ana@pve', asks: true },
]
