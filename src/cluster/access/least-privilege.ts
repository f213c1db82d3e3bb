/**
 * Generates the lines for `pveum`, Proxmox's CLI for users and permissions, that give Quorum only the privileges that
 * its commands need, and the manual page that shows them.
 *
 * Every command declares its privileges, and the role is their union. The lines create separate tokens: `read` for the
 * bot that faces the chat, `act` for the workers that make changes, and optionally `access`. A token with `--privsep 1`
 * has only the permissions given to it; with `--privsep 0` it has all those of its user.
 */
import { defineTexts } from '../../core/language.ts'
import { privilegesByPath } from '../../core/permissions.ts'
import type { Catalogue } from '../../syntax/catalogue.ts'
import { listAllPrivileges, permissionsOf } from '../../syntax/command-permissions.ts'
import { extendRoleWithConsoleLine } from './console.ts'
import { addLogRoleLine, logRole } from './log-access.ts'

/** The newest major version of Proxmox VE. */
const newestMajor = 9

const roleLine = (privileges: readonly string[]): string => `pveum role add Quorum --privs "${privileges.join(',')}"`

/** The first line of the script for older versions, which refuse a role with a privilege that they do not know. */
export function olderRoleLines(catalogue: Catalogue): Record<string, string> {
  const version8Privileges = listAllPrivileges(catalogue, 'act', 8)
  return {
    'Proxmox VE 8.2, 8.3, 8.4': roleLine(version8Privileges),
    // Sys.AccessNetwork came with an update of 8.1 (libpve-access-control 8.1.2).
    'Proxmox VE 8.0, 8.1': roleLine(version8Privileges.filter((privilege) => privilege !== 'Sys.AccessNetwork')),
    'Proxmox VE 7': roleLine(listAllPrivileges(catalogue, 'act', 7)),
  }
}

/** The `pveum` commands that create the user, the roles and the two tokens, with only the privileges that commands need. */
export function privilegeScript(catalogue: Catalogue, major = newestMajor): string[] {
  return [
    roleLine(listAllPrivileges(catalogue, 'act', major)),
    addLogRoleLine,
    'pveum user add quorum@pve --comment "Quorum"',
    `pveum acl modify / --users 'quorum@pve' --roles Quorum,PVEAuditor,${logRole}`,
    'pveum user token add quorum@pve act --privsep 0',
    'pveum user token add quorum@pve read --privsep 1',
    `pveum acl modify / --tokens 'quorum@pve!read' --roles PVEAuditor,${logRole}`,
  ]
}

/** The same for the account that manages access. It is separate, since it can give itself every permission. */
export function accessScript(catalogue: Catalogue, major = newestMajor): string[] {
  return [
    `pveum role add QuorumAccess --privs "${listAllPrivileges(catalogue, 'access', major).join(',')}"`,
    'pveum user add quorum-access@pve --comment "Quorum, access alone"',
    "pveum acl modify / --users 'quorum-access@pve' --roles QuorumAccess",
    'pveum user token add quorum-access@pve access --privsep 0',
  ]
}

const configExample = `\`\`\`yaml
clusters:
  - name: main
    endpoints: [https://10.0.0.1:8006, https://10.0.0.2:8006]
    tls: { ca: tls/pve-root-ca.pem } # /etc/pve/pve-root-ca.pem
    tokens:
      read: { id: quorum@pve!read, secret: \${PVE_READ_SECRET} }
      act: { id: quorum@pve!act, secret: \${PVE_ACT_SECRET} }
\`\`\``

const pageTexts = defineTexts({
  en: {
    title: '# Least privilege',
    intro:
      '`quorum setup` creates these roles, the user and tokens for your version of Proxmox VE. To do it by hand, run these lines once, as root, on any node. Each `token add` prints a secret that is shown only once. **The first line is for version 9**; `pveversion` shows yours.',
    older: 'An older version refuses the whole role if it does not know one privilege. Use its own first line:',
    after:
      'Give the secret of `read` to the bot and the secret of `act` to the workers. The token `act` has all permissions of its user; the token `read` only those of its own line. `QuorumLogs` lets both read the logs of the nodes, for `node log` and to tell why a node went down; everything else works without it.',
    check:
      'Then run `quorum doctor` (or `/pve doctor`). It checks the permissions of every command and prints the line to add what is missing.',
    screens:
      'Screens and keys (`vm screen`, `vm key`) are optional. They need `VM.Console`, which allows typing as well as looking, so never give it to the token `read`. `quorum setup --screens` gives it to the token `act`, and so does this line:',
    why: '## Which command needs which privilege',
    columns: ['Privilege of the token `act`', 'On', 'Commands'],
    narrow:
      'To limit Quorum to some guests, give the role on their pool and their storages instead of on `/` (`pveum acl modify /pool/web --users quorum@pve --roles Quorum,PVEAuditor`, the same for `/storage/NAME`), and keep `PVEAuditor` on `/`. New guests are in no pool, so `vm create` and `vm clone` do not work then. `quorum doctor` shows on which paths the permissions apply.',
    access:
      'The `access` commands (permissions and realms) use a token of their own, which only workers have, under `tokens: { access: { id: quorum-access@pve!access, secret: … } }`. Without it they are refused. `Permissions.Modify` on `/` can give every permission to everybody, this account included. Run these lines only if you want that from chat, or give the role on `/pool/NAME` to limit it to that pool.',
    root: 'Proxmox refuses some calls to every token, even to one of root. They need `quorum start --root` or `quorum worker --root`. That includes restoring a guest with bind mounts, `lxc.*` settings, or USB or PCI devices, and these:',
  },
  es: {
    title: '# Mínimo privilegio',
    intro:
      '`quorum setup` crea estos roles, el usuario y los tokens para tu versión de Proxmox VE. Para hacerlo a mano, ejecuta estas líneas una vez, como root, en cualquier nodo. Cada `token add` muestra un secreto que no se vuelve a mostrar. **La primera línea es para la versión 9**; `pveversion` muestra la tuya.',
    older: 'Una versión anterior rechaza todo el rol si no conoce un privilegio. Usa su propia primera línea:',
    after:
      'Da el secreto de `read` al bot y el de `act` a los workers. El token `act` tiene todos los permisos de su usuario; el token `read`, solo los de su propia línea. `QuorumLogs` permite a ambos leer los registros de los nodos, para `node log` y para decir por qué se cayó un nodo; todo lo demás funciona sin él.',
    check:
      'Después ejecuta `quorum doctor` (o `/pve doctor`). Revisa los permisos de cada comando y muestra la línea para agregar lo que falta.',
    screens:
      'Las pantallas y las teclas (`vm screen`, `vm key`) son opcionales. Necesitan `VM.Console`, que permite escribir además de mirar, así que nunca se lo des al token `read`. `quorum setup --screens` se lo da al token `act`, igual que esta línea:',
    why: '## Qué comando necesita qué privilegio',
    columns: ['Privilegio del token `act`', 'En', 'Comandos'],
    narrow:
      'Para limitar Quorum a algunos guests, da el rol en su pool y en sus almacenamientos en vez de en `/` (`pveum acl modify /pool/web --users quorum@pve --roles Quorum,PVEAuditor`, y lo mismo con `/storage/NAME`), y deja `PVEAuditor` en `/`. Los guests nuevos no están en ningún pool, así que `vm create` y `vm clone` no funcionan entonces. `quorum doctor` muestra en qué rutas valen los permisos.',
    access:
      'Los comandos `access` (permisos y dominios) usan un token propio, que solo tienen los workers, en `tokens: { access: { id: quorum-access@pve!access, secret: … } }`. Sin él se rechazan. `Permissions.Modify` en `/` puede dar cualquier permiso a cualquiera, también a esta misma cuenta. Ejecuta estas líneas solo si quieres eso desde el chat, o da el rol en `/pool/NOMBRE` para limitarlo a ese pool.',
    root: 'Proxmox rechaza algunas llamadas a todo token, incluso a uno de root. Necesitan `quorum start --root` o `quorum worker --root`. Eso incluye restaurar un guest con bind mounts, ajustes `lxc.*` o dispositivos USB o PCI, y estas:',
  },
})

/** The text of docs/reference/least-privilege.md, in both languages. */
export function renderLeastPrivilegePage(catalogue: Catalogue): string {
  const script = (major: number) => ['```sh', ...privilegeScript(catalogue, major), '```'].join('\n')
  const olderRoles = Object.entries(olderRoleLines(catalogue)).map(([versions, line]) =>
    [`${versions}:`, '', '```sh', line, '```'].join('\n'),
  )
  const calls = listRootCalls(catalogue)

  const parts = (['en', 'es'] as const).flatMap((language) => {
    const texts = pageTexts[language]
    const root = calls.length === 0 ? [] : [`${texts.root}\n\n${calls.map((line) => `- ${line}`).join('\n')}`]
    return [
      texts.title,
      texts.intro,
      script(newestMajor),
      texts.older,
      ...olderRoles,
      texts.after,
      configExample,
      texts.check,
      texts.narrow,
      texts.screens,
      ['```sh', extendRoleWithConsoleLine, '```'].join('\n'),
      texts.access,
      ['```sh', ...accessScript(catalogue), '```'].join('\n'),
      texts.why,
      formatTable(texts.columns, listPrivilegeRows(catalogue)),
      ...root,
    ]
  })
  return `${parts.join('\n\n')}\n`
}

/** Leaves out the entries that list a command under a second path. */
const listCommands = (catalogue: Catalogue) => catalogue.entries.filter(({ path, file }) => path === file)

function listPrivilegeRows(catalogue: Catalogue): string[][] {
  const commandsByPrivilege = new Map<string, string[]>()
  for (const entry of listCommands(catalogue)) {
    for (const { path, privileges } of privilegesByPath(permissionsOf(entry, catalogue).act, newestMajor)) {
      for (const privilege of privileges) {
        const key = `${privilege} ${path}`
        commandsByPrivilege.set(key, [...(commandsByPrivilege.get(key) ?? []), entry.path])
      }
    }
  }

  return [...commandsByPrivilege]
    .sort(([a], [b]) => a.localeCompare(b))
    .map(([key, commands]) => {
      const [privilege = '', path = ''] = key.split(' ')
      return [`\`${privilege}\``, `\`${path}\``, commands.join(', ')]
    })
}

const listRootCalls = (catalogue: Catalogue): string[] =>
  listCommands(catalogue).flatMap((entry) =>
    permissionsOf(entry, catalogue).act.flatMap((permission) =>
      'rootOnly' in permission ? [`\`${permission.rootOnly}\`: ${entry.path}`] : [],
    ),
  )

const formatTable = (columns: readonly string[], lines: string[][]): string =>
  [columns, columns.map(() => '---'), ...lines].map((cells) => `| ${cells.join(' | ')} |`).join('\n')
