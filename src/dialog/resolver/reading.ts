/**
 * Turns a request, which has its values as the person said them, into an exact command.
 *
 * "Give web and db 2 more cores" and "add pve3 to prod" name several guests or a difference, which no argument takes. A command's
 * `settle` works out the exact values. A conversation keeps the request, so that "same for files" gets a total of its own.
 */
import type { Inventory, Request } from '../../core/conversation.ts'
import { tryReadLine } from '../../orders/read-order.ts'
import type { Catalogue, Entry } from '../../syntax/catalogue.ts'
import { listMissingArguments, readArguments } from '../../syntax/parse.ts'
import { quoteArg, writeLine } from '../../syntax/write-line.ts'
import { findGuestNamed } from './entities.ts'

/** One thing that a sentence may mean. */
export interface Candidate {
  request: Request
  entry: Entry
  /** The exact command, in English. */
  line: string
  /** The arguments of `line`, without its `at:`. */
  values: Readonly<Record<string, string>>
  /** The lines that are offered after it, where the command takes one thing at a time. */
  next: string[]
  isChange: boolean
  /** The sentence has no value for a place of the phrase, or for an argument that the command requires. */
  isIncomplete: boolean
  /** The words of the line that have no effect on it, such as a reason. Its card names them. */
  unused: string
  /** From 0 to 1. */
  score: number
}

export const isChange = ({ entry: { command } }: { entry: Entry }): boolean =>
  command.risk !== 'reads' || command.phrases?.isChange === true

/** A command without arguments has no form, and a guess never opens one that destroys. */
export const hasSafeForm = ({ entry: { command } }: Candidate): boolean =>
  command.risk !== 'destroys' && Object.keys(command.args.shape).length > 0

/** People ask for such a command in long sentences. Their remarks are quoted or asked about, and do not end the request. */
export const takesRemarks = ({ command }: Entry): boolean => command.phrases?.fillers !== undefined

export function readRequest(request: Request, catalogue: Catalogue, inventory: Inventory): Candidate {
  const said = request.values
  const guests = (said.guest ?? said.source)?.split(',').flatMap((name) => findGuestNamed(name, inventory) ?? []) ?? []
  const settled = catalogue.commandAt(request.path).phrases?.settle?.(said, { inventory, guests }) ?? { values: said }
  const entry = chooseEntry(catalogue.get(settled.path ?? request.path)!, guests[0]?.kind, catalogue)

  const { shape } = entry.command.args
  const values = Object.fromEntries(Object.entries(settled.values).filter(([name]) => name in shape))
  const [first, ...others] = values.guest?.split(',') ?? []
  if (guests.length > 1 && 'vmids' in shape) {
    delete values.guest
    values.vmids = guests.map(({ vmid }) => vmid).join()
  } else if (others.length > 0 && 'guests' in shape) Object.assign(values, { guest: first, guests: others.join() })

  const at = request.at === undefined ? '' : ` at:${quoteArg(request.at)}`
  const [line = '', ...next] = [values, ...(settled.next ?? [])].map((each) => writeLine(entry, each) + at)
  const isIncomplete = listMissingArguments({ values }, entry.command).length > 0
  return { request, entry, line, values, next, isChange: isChange({ entry }), isIncomplete, unused: '', score: 1 }
}

/** `vm start` and `ct start` are one command, which has the name of its guest's kind. */
export function chooseEntry(entry: Entry, kind: 'qemu' | 'lxc' | undefined, catalogue: Catalogue): Entry {
  const twin = kind && catalogue.get(entry.path.replace(/^(?:vm|ct) /, kind === 'lxc' ? 'ct ' : 'vm '))
  return twin?.file === entry.file ? twin : entry
}

/** The request of a line that is an exact command without faults. */
export function parseRequest(line: string, catalogue: Catalogue): Request | undefined {
  const read = tryReadLine(line, catalogue)
  if (!read || read.isGroupAlone) return undefined

  const { given, faults } = readArguments(read.rest, read.entry.command)
  return faults.length > 0 ? undefined : { path: read.entry.path, values: given.values, at: given.at }
}
