/** The texts, phrases and examples of `access grant`. */
import { accessArgs } from '../../src/cluster/access/describe.ts'
import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Give a user, group or token a role on a path',
    act: 'Grant access',
    aliases: [],
    args: {
      ...accessArgs.en,
      role: 'A role of Proxmox',
      may: 'Instead of a role: what they may do (see, power, console, snapshot, …) or a command (vm start)',
      propagate: 'Apply it below the path too',
      everything: 'Yes: confirm full control of the cluster',
    },
    strings: {
      title: 'Give {who} the role {role} on {path}',
      so: '{who} already has the role {role} on {path}',
      smallest: 'Smallest role',
      smallestText: '{role} is the smallest role with {wanted}',
      surplus: '{role} also includes: {surplus}. To create a role with only what you need: {line}',
      elsewhere: '{access} also needs {privileges} on {path}: {line}',
      shadows: 'This entry replaces inherited roles: {roles} will no longer apply on {path}.',
      gives: '{role} includes Permissions.Modify: {who} can then give permissions on {path} to anybody.',
      token: 'A token never has more permissions than its user: {user} needs this role too.',
      ours: "This changes Quorum's own permissions.",
      clickFill: 'Path {path}, {who}, role {role}, propagate {propagate}; then Add',
    },
    errors: {
      'access-no-role': {
        says: 'No role includes all of {wanted}.',
        hint: '{line}   # then: access grant … role:{name}',
      },
    },
  },
  es: {
    summary: 'Dar a un usuario, grupo o token un rol en una ruta',
    act: 'Dar acceso',
    aliases: ['otorgar'],
    args: {
      ...accessArgs.es,
      role: 'Un rol de Proxmox',
      may: 'En vez de un rol: lo que podrá hacer (see, power, console, snapshot, …) o un comando (vm start)',
      propagate: 'Aplicarlo también debajo de la ruta',
      everything: 'Sí: confirma el control total del clúster',
    },
    strings: {
      title: 'Dar a {who} el rol {role} en {path}',
      so: '{who} ya tiene el rol {role} en {path}',
      smallest: 'El rol más pequeño',
      smallestText: '{role} es el rol más pequeño con {wanted}',
      surplus: '{role} también incluye: {surplus}. Para crear un rol solo con lo necesario: {line}',
      elsewhere: '{access} también necesita {privileges} en {path}: {line}',
      shadows: 'Esta entrada reemplaza los roles heredados: {roles} ya no se aplicarán en {path}.',
      gives: '{role} incluye Permissions.Modify: {who} podrá dar permisos en {path} a cualquiera.',
      token: 'Un token nunca tiene más permisos que su usuario: {user} también necesita este rol.',
      ours: 'Esto cambia los permisos del propio Quorum.',
      clickFill: 'Path {path}, {who}, rol {role}, propagate {propagate}; después Add',
    },
    errors: {
      'access-no-role': {
        says: 'Ningún rol incluye todo esto: {wanted}.',
        hint: '{line}   # después: access grant … role:{name}',
      },
    },
  },
})

export const phrases: Phrases = {
  en: [
    '(give|grant) proxmox (access|permissions)',
    [
      'allow {grantee} (access to {scope}|to {right}|access to {right})',
      'who:{grantee} path:{scope} may:{right} role:{role}',
    ],
  ],
  es: ['dar (acceso|permisos) en proxmox'],
}

export const examples: Example[] = [
  { input: 'access grant ana@pve role:PVEVMUser path:/pool/web', plans: 'access-change' },
  { input: 'access grant ana@pve may:power path:vm:100', plans: 'access-change' },
  { input: 'access grant helpdesk may:"vm start" path:/pool/web', plans: 'access-change' },
  { input: 'access grant ana@pve role:Administrator path:/', refuses: 'access-everything' },
  { input: 'access grant quorum@pve!read role:PVEAdmin path:/', refuses: 'access-ours' },
  { input: 'access grant luis@pve role:PVEVMUser path:/', refuses: 'access-who' },
  { input: 'access grant ana@pve role:PVEVMUser path:/vms/999', refuses: 'access-absent' },
  { input: 'access grant ana@pve path:/', asks: true },
]
