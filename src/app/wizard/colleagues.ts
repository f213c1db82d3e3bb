/**
 * The questions of the `quorum setup` wizard about the admin and their colleagues.
 *
 * In an answer such as `ana, luis, eva:viewer`, the first name is the admin. The others are operators, unless a role
 * follows the colon. We look up each name in the chat immediately, so that a typo leads to the question being repeated
 * instead of being saved.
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

/**
 * Asks for the admin and their colleagues, and adds those from `--colleague`. This has to be a single question, because
 * a script written for an earlier release would hang on an additional one.
 */
export async function askForPeople(platform: Platform, context: SetupContext, find: FindAccount): Promise<People> {
  const { dialog, flags, translate } = context
  const question = adminQuestion(platform, context)
  const message = `${question.message}\n${translate('colleaguesToo')}`
  const { admin, colleagues } = await dialog.ask({ ...question, message }, (typed) =>
    readPeople(typed, find, translate),
  )

  for (const answer of flags.colleague ?? []) {
    const question = { message: translate('colleague'), flag: '--colleague', answer }
    colleagues.push(...(await dialog.ask(question, (typed) => readColleagues(splitList(typed), find, translate))))
  }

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

async function readPeople(typed: string, find: FindAccount, translate: WizardTranslate): Promise<People> {
  try {
    // Try the whole answer as a single name first, because a full name can contain a comma.
    return { admin: await find(readNameOrId(typed)), colleagues: [] }
  } catch (error) {
    const [admin, ...others] = splitList(typed)
    // The whole answer doesn't identify an account. If it is a list, read it as the admin followed by colleagues.
    if (!(error instanceof CliError) || admin === undefined || !typed.includes(',')) throw error
    return { admin: await find(readNameOrId(admin)), colleagues: await readColleagues(others, find, translate) }
  }
}

const splitList = (typed: string): string[] => typed.split(',').flatMap((entry) => entry.trim() || [])

async function readColleagues(
  entries: readonly string[],
  find: FindAccount,
  translate: WizardTranslate,
): Promise<Invitee[]> {
  const colleagues: Invitee[] = []
  for (const entry of entries) {
    const [nameOrId = '', typedRole = 'operator'] = readNameOrId(entry).split(':')
    const role: Role | undefined = parseChoice(roles, typedRole)
    if (!role) throw new CliError(translate('roleUnknown', { typed: typedRole }))

    colleagues.push({ ...(await find(nameOrId.trim())), role })
  }
  return colleagues
}
