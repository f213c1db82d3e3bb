/**
 * Writes the admin and the colleagues that were chosen in `quorum setup` into the draft of `quorum.yaml`: under
 * `people`, under `roles` and in the on-call rotation.
 *
 * The wizard can be run again on a configuration that is in use, so this only ever adds. An account that is already
 * listed keeps its name, a role isn't granted twice, and a rotation of several people is left unchanged.
 */
import { isRoleAtLeast, isUnlimited, type Role } from '../../core/roles.ts'
import type { ChatAnswers, Invitee } from './chat-answers.ts'
import { findFreeName, type Platform, type SetupContext } from './context.ts'
import type { ConfigDraft } from './draft.ts'

const maxNameLength = 50

export function draftTeam(
  draft: ConfigDraft,
  { platform, admin, colleagues }: ChatAnswers,
  context: SetupContext,
): void {
  const { dialog, translate, installation } = context
  const takenNames = installation.config.people.map(({ name }) => name)
  // The members who may acknowledge incidents: operators and admins.
  const responders: string[] = []

  for (const member of [{ ...admin, role: 'admin' as const }, ...colleagues]) {
    const name = draftPerson(draft, { platform, member, takenNames }, context)
    const hasRole = listHolders(member.role, context).some((who) => who === name || who === `${platform}:${member.id}`)
    if (!hasRole) draft.append(['roles'], { role: member.role, who: [name] })
    if (isRoleAtLeast(member.role, 'operator')) responders.push(name)

    const values = { name: member.names[0] ?? member.id, id: member.id, role: member.role }
    dialog.info(translate(member.id === admin.id ? 'planAdmin' : 'planColleague', values))
  }

  draftRotation(draft, responders, context)
}

/**
 * Puts everyone who can acknowledge an incident into the on-call rotation, so that a failure notifies a person and not
 * just a channel.
 */
function draftRotation(
  draft: ConfigDraft,
  responders: string[],
  { dialog, translate, installation }: SetupContext,
): void {
  const current = installation.config.oncall.rotation?.everyone ?? []
  const hasColleagues = responders.length > 1
  // Leave an existing rotation alone if the admin is the only responder in this run.
  if (current.length > 0 && !hasColleagues) return

  const everyone = [...new Set([...current, ...responders])]
  if (everyone.length === current.length) return

  // Don't add to a rotation of several people, because that would shift turns that they already rely on.
  if (current.length > 1) {
    dialog.info(translate('rotationKept'))
    return
  }

  draft.set(['oncall', 'rotation', 'everyone'], everyone)
  if (hasColleagues) dialog.info(translate('planRotation', { names: everyone.join(', ') }))
}

/**
 * Returns the people and accounts that already have at least this role, without limits on clusters, channels or pools.
 */
const listHolders = (role: Role, { installation }: SetupContext): string[] =>
  installation.config.roles
    .filter((grant) => isRoleAtLeast(grant.role, role) && isUnlimited(grant))
    .flatMap(({ who }) => who)

/**
 * Makes sure that the member has an entry under `people`, and returns its name. We use the first of these that applies:
 *
 * 1. An entry that already lists the account.
 * 2. An entry with the same name and role but no account on this platform. The account is added to it.
 * 3. A new entry, whose name is also added to `takenNames`.
 */
function draftPerson(
  draft: ConfigDraft,
  { platform, member, takenNames }: { platform: Platform; member: Invitee; takenNames: string[] },
  context: SetupContext,
): string {
  const { installation, flags, dialog, translate } = context
  const { people, roles } = installation.config
  const account = `${platform}:${member.id}`
  const listed = people.find(({ ids }) => ids.includes(account))
  if (listed) return listed.name

  // Derive a name from the display name. For example, "Ana Pérez" becomes `Ana.Pérez`.
  const words = member.names[0]
    ?.normalize('NFC')
    .slice(0, maxNameLength)
    .match(/[\p{L}\p{N}]+/gu)
  const wantedName = words?.join('.') ?? member.role

  const namesake = people.find(({ name, ids }) => name === wantedName && !ids.some((id) => id.startsWith(platform)))
  const namesakeRoles = roles
    .filter((grant) => isUnlimited(grant) && grant.who.includes(wantedName))
    .map(({ role }) => role)
  // The namesake's highest role must be exactly the member's role.
  const hasSameRole =
    namesakeRoles.includes(member.role) && namesakeRoles.every((role) => isRoleAtLeast(member.role, role))

  // Merge the two. If they were listed separately, a user with accounts on two platforms could approve their own
  // requests.
  if (namesake && hasSameRole) {
    draft.append(['people', people.indexOf(namesake), 'ids'], account)
    return namesake.name
  }

  const name = findFreeName(wantedName, takenNames)
  if (namesake) dialog.warn(translate('namesake', { name, other: namesake.name }))
  takenNames.push(name)
  draft.append(['people'], { name, ids: [account], language: flags.language })
  return name
}
