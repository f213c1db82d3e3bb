/**
 * Generates the `pveum` commands that give Quorum only the privileges that its commands need, and the documentation
 * page that lists them. `pveum` is Proxmox's CLI for users and permissions.
 *
 * Every command declares its privileges, and the `Quorum` role is their union. The script creates separate tokens:
 * `read` for the bot, which is exposed to the chat, `act` for the workers that make changes, and optionally `access`. A
 * token with `--privsep 1` only has the permissions granted to it, while one with `--privsep 0` has all of its user's.
 */
import { privilegesByPath } from '../../core/permissions.ts'
import type { Catalogue } from '../../syntax/catalogue.ts'
import { listAllPrivileges, permissionsOf } from '../../syntax/command-permissions.ts'
import { extendRoleWithConsoleLine } from './console.ts'
import { addLogRoleLine, logRole } from './log-access.ts'

/** The newest major version of Proxmox VE. */
const newestMajor = 9

const roleLine = (privileges: readonly string[]): string => `pveum role add Quorum --privs "${privileges.join(',')}"`

/** Returns the script's first line for each older version, since Proxmox rejects a role with an unknown privilege. */
export function olderRoleLines(catalogue: Catalogue): Record<string, string> {
  const version8Privileges = listAllPrivileges(catalogue, 'act', 8)
  return {
    'Proxmox VE 8.2, 8.3, 8.4': roleLine(version8Privileges),
    // Sys.AccessNetwork was only added in an update to 8.1 (libpve-access-control 8.1.2).
    'Proxmox VE 8.0, 8.1': roleLine(version8Privileges.filter((privilege) => privilege !== 'Sys.AccessNetwork')),
    'Proxmox VE 7': roleLine(listAllPrivileges(catalogue, 'act', 7)),
  }
}

/** Returns the commands that create Quorum's roles, its user, and the `act` and `read` tokens. */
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

/** Returns the commands that create the `access` token. It has its own user, because it can grant itself anything. */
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

const formatScript = (lines: readonly string[]): string => ['```sh', ...lines, '```'].join('\n')

/** Returns the contents of docs/reference/least-privilege.md. */
export function renderLeastPrivilegePage(catalogue: Catalogue): string {
  const olderRoles = Object.entries(olderRoleLines(catalogue)).map(
    ([versions, line]) => `${versions}:\n\n${formatScript([line])}`,
  )
  const rootCalls = listRootCalls(catalogue).map((call) => `- ${call}`)

  return `# Least privilege

\`quorum setup\` creates Quorum's roles, user and API tokens for your version of Proxmox VE. This page shows how to create
them by hand, and which command needs which privilege. \`npm run docs\` generates it.

## Create the tokens by hand

Run these lines once, as root, on any node. Each \`token add\` prints a secret that is shown only once.
**The first line is for version 9.** \`pveversion\` shows yours.

${formatScript(privilegeScript(catalogue))}

An older version refuses the whole role if it does not know one privilege. Use the first line for your version instead.

${olderRoles.join('\n\n')}

The bot needs only the token \`read\`, and the workers need both. The token \`act\` has all permissions of its user.
These include \`Sys.Console\`, which Proxmox requires for changes to HA, and which also allows a node's console.

The role \`QuorumLogs\` lets both tokens read the nodes' logs, for \`node log\` and to tell why a node went down.
Everything else works without that role.

${configExample}

Then run \`quorum doctor\`. It checks the permissions of every command, and prints the line that adds what is missing.

## Limit Quorum to some guests

Keep \`PVEAuditor\` on \`/\`, and give the role \`Quorum\` only on the guests' pool:
\`pveum acl modify /pool/web --users quorum@pve --roles Quorum,PVEAuditor\`. Do the same for each \`/storage/NAME\` that they use.
Quorum then cannot create or clone a guest outside that pool. \`quorum doctor\` shows on which paths the permissions apply.

## Allow screens and keys

\`vm screen\` and \`vm key\` are optional, and need \`VM.Console\`. That privilege allows typing as well as looking, so never
give it to the token \`read\`. \`quorum setup --screens\` gives it to the token \`act\`, and so does this line:

${formatScript([extendRoleWithConsoleLine])}

## Allow changes of permissions and realms

The \`access\` commands need a third token, which only workers have. Configure it as \`tokens.access\`.
**With \`Permissions.Modify\` on \`/\`, this token can give any permission to anybody, including itself.**
To limit it to one pool, give its role on \`/pool/NAME\` instead.

${formatScript(accessScript(catalogue))}

## Which command needs which privilege

These are the privileges of the token \`act\`.

${formatTable(['Privilege', 'Path', 'Commands'], listPrivilegeRows(catalogue))}

## What needs root

Proxmox refuses some calls to every token, even to a token of root. They need \`quorum start --root\` or \`quorum worker --root\`.
One is the restore of a guest with bind mounts, \`lxc.*\` settings, or USB or PCI devices. The others are:

${rootCalls.join('\n')}

\`cluster create\`, \`cluster remove\` and a join by address also work without \`--root\`: they [ask for the password](../guide/cluster.md#enter-roots-password).
`
}

/** Lists each command once, skipping the catalogue entries that are aliases under a second path. */
const listCommands = (catalogue: Catalogue) => catalogue.entries.filter(({ path, file }) => path === file)

function listPrivilegeRows(catalogue: Catalogue): string[][] {
  const commandsByPrivilege = new Map<string, string[]>()
  for (const entry of listCommands(catalogue)) {
    for (const { path, privileges } of privilegesByPath(permissionsOf(entry).act, newestMajor)) {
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
    permissionsOf(entry).act.flatMap((permission) =>
      'rootOnly' in permission ? [`\`${permission.rootOnly}\`: ${entry.path}`] : [],
    ),
  )

const formatTable = (columns: readonly string[], lines: string[][]): string =>
  [columns, columns.map(() => '---'), ...lines].map((cells) => `| ${cells.join(' | ')} |`).join('\n')
