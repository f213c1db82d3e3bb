/**
 * The questions of the `quorum setup` wizard about the admin and their colleagues.
 *
 * In an answer such as `luis, eva:viewer`, colleagues are operators unless a role follows the colon. We look up each
 * name in the chat immediately, so that a typo leads to the question being repeated instead of being saved.
 */
import { type Role, roles } from '../../core/roles.ts'
import { parseChoice } from '../../core/values/choice.ts'
import { CliError } from '../cli-error.ts'
import { adminQuestion, type ChatAnswers, type Invitee, type Named, readNameOrId } from './chat-answers.ts'
import type { Platform, SetupContext, Solo } from './context.ts'
import type { WizardTranslate } from './texts.ts'

/** Finds the single account with this name or ID, or throws a `CliError`. */
type FindAccount = (nameOrId: string) => Promise<Named>

type People = Pick<ChatAnswers, 'admin' | 'colleagues'>

/** Asks for the admin, and then for their colleagues. `--admin` without `--colleague` means that there are none. */
export async function askForPeople(platform: Platform, context: SetupContext, find: FindAccount): Promise<People> {
  const { dialog, flags, translate } = context
  const admin = await dialog.ask(adminQuestion(platform, context), (typed) => find(readNameOrId(typed)))

  const question = { message: translate('colleagues'), flag: '--colleague', isOptional: true }
  const isAnswered = flags.admin !== undefined || flags.colleague !== undefined
  const answer = isAnswered ? (flags.colleague ?? []).join(',') : undefined
  const colleagues = await dialog.ask({ ...question, answer }, (typed) => readColleagues(typed, find, translate))

  // Drop duplicates, and the admin if they were also listed as a colleague.
  const isFirstMention = ({ id }: Invitee, index: number): boolean =>
    id !== admin.id && colleagues.findIndex((other) => other.id === id) === index
  return { admin, colleagues: colleagues.filter(isFirstMention) }
}

/**
 * Asks how a sole admin should confirm changes that normally need a second person's approval: by waiting five minutes,
 * or by typing the target's name. Waiting is listed first, which makes it the default in a non-interactive setup.
 */
export async function askForSolo(people: People | 'keep', { dialog, flags, translate }: SetupContext): Promise<Solo> {
  if (flags.solo) return flags.solo

  const hasSecondAdmin = people !== 'keep' && people.colleagues.some(({ role }) => role === 'admin')
  // Two admins can approve each other's requests, so use the default without asking.
  if (hasSecondAdmin) return '5m'

  return dialog.choose(translate('solo'), [
    { value: '5m', label: translate('soloWait') },
    { value: 'name', label: translate('soloName') },
  ])
}

async function readColleagues(typed: string, find: FindAccount, translate: WizardTranslate): Promise<Invitee[]> {
  const entries = typed.split(',').flatMap((entry) => entry.trim() || [])

  const colleagues: Invitee[] = []
  for (const entry of entries) {
    const [nameOrId = '', typedRole = 'operator'] = readNameOrId(entry).split(':')
    const role: Role | undefined = parseChoice(roles, typedRole)
    if (!role) throw new CliError(translate('roleUnknown', { typed: typedRole }))

    colleagues.push({ ...(await find(nameOrId.trim())), role })
  }
  return colleagues
}
