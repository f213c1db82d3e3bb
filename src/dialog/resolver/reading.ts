/**
 * Converts a `Request`, which has its values as the user phrased them, into a `Candidate` with an exact command line.
 *
 * Requests such as "give web and db 2 more cores" or "add pve3 to prod" have several guests or a relative value, which
 * the command's arguments don't accept. The command's `toExactArguments` computes the exact values. The conversation
 * history stores the original request, so that "same for files" computes a new total for that guest.
 */

import type { SentenceDefaults } from '../../core/command.ts'
import type { Inventory, Request } from '../../core/conversation.ts'
import { tryReadLine } from '../../orders/read-order.ts'
import type { Catalogue, Entry } from '../../syntax/catalogue.ts'
import { listMissingArguments, readArguments } from '../../syntax/parse.ts'
import { quoteArg, writeLine } from '../../syntax/write-line.ts'
import { findGuestNamed } from './entities.ts'

/** One possible interpretation of a sentence, as an exact command. */
export interface Candidate {
  request: Request
  entry: Entry
  /** The exact command, in English. */
  line: string
  /** The arguments in `line`, except for `at:`. */
  values: Readonly<Record<string, string>>
  /** Further command lines to offer afterwards, if the command only handles one thing at a time. */
  next: string[]
  defaults?: SentenceDefaults | undefined
  isChange: boolean
  /** Whether the sentence has no value for one of the phrase's slots or for a required argument. */
  isIncomplete: boolean
  /** The words that had no effect on the command, such as a reason. The reply lists them. */
  unused: string
  /** How well the command matches the sentence, from 0 to 1. */
  score: number
}

export const isChange = ({ entry: { command } }: { entry: Entry }): boolean =>
  command.risk !== 'reads' || command.alsoNeeds?.includes('click-after-sentence') === true

/** Returns whether we may open the command's form based on a guess. It must have arguments and not be destructive. */
export const hasSafeForm = ({ entry: { command } }: Candidate): boolean =>
  command.risk !== 'destroys' && Object.keys(command.args.shape).length > 0

/**
 * Returns whether users tend to request this command in long sentences. For such a command, we quote or ask about extra
 * remarks instead of giving up on the request.
 */
export const takesRemarks = ({ command }: Entry): boolean => command.phrases?.fillers !== undefined

/** Builds the candidate for a request, using the names in `inventory` to resolve its guests. */
export function readRequest(request: Request, catalogue: Catalogue, inventory: Inventory): Candidate {
  const phrasedValues = request.values
  const guests =
    (phrasedValues.guest ?? phrasedValues.source)
      ?.split(',')
      .flatMap((name) => findGuestNamed(name, inventory) ?? []) ?? []
  // Compute exact values, such as the total for "2 more cores". The command may also pick another command (`path`), or
  // split the request into several lines (`next`).
  const { toExactArguments } = catalogue.commandAt(request.path)
  const exact = toExactArguments?.(phrasedValues, { inventory, guests }) ?? { values: phrasedValues }
  const entry = chooseEntry(catalogue.get(exact.path ?? request.path)!, guests[0]?.kind, catalogue)

  const { shape } = entry.command.args
  const values = Object.fromEntries(Object.entries(exact.values).filter(([name]) => name in shape))
  // Move a list of guests into `vmids` or `guests`, whichever the command supports.
  const [first, ...others] = values.guest?.split(',') ?? []
  if (guests.length > 1 && 'vmids' in shape) {
    delete values.guest
    values.vmids = guests.map(({ vmid }) => vmid).join()
  } else if (others.length > 0 && 'guests' in shape) Object.assign(values, { guest: first, guests: others.join() })

  const at = request.at === undefined ? '' : ` at:${quoteArg(request.at)}`
  const [line = '', ...next] = [values, ...(exact.next ?? [])].map((lineValues) => writeLine(entry, lineValues) + at)
  const isIncomplete = listMissingArguments({ values }, entry.command).length > 0
  const { defaults } = exact
  return {
    request,
    entry,
    line,
    values,
    next,
    defaults,
    isChange: isChange({ entry }),
    isIncomplete,
    unused: '',
    score: 1,
  }
}

/** Returns the `vm` or `ct` variant of a command, such as `ct start` for a container. Both share one implementation. */
export function chooseEntry(entry: Entry, kind: 'qemu' | 'lxc' | undefined, catalogue: Catalogue): Entry {
  const twin = kind && catalogue.get(entry.path.replace(/^(?:vm|ct) /, kind === 'lxc' ? 'ct ' : 'vm '))
  return twin?.file === entry.file ? twin : entry
}

/** Parses an exact command line into a request. Returns `undefined` if it isn't a valid command. */
export function parseRequest(line: string, catalogue: Catalogue): Request | undefined {
  const parsed = tryReadLine(line, catalogue)
  if (!parsed || parsed.isGroupAlone) return undefined

  const { given, faults } = readArguments(parsed.rest, parsed.entry.command)
  return faults.length > 0 ? undefined : { path: parsed.entry.path, values: given.values, at: given.at }
}
