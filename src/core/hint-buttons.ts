import type { Entry } from './catalogue.ts'
import type { DispatchServices } from './events.ts'
import type { MessageError, Target } from './message.ts'
import { type GivenArguments, readArguments, tokenize } from './parse.ts'
import { withCommands } from './refusal.ts'
import { placeOf, rightsFor } from './rights.ts'
import { holds, type Identity } from './roles.ts'

interface Reader {
  identity: Identity
  target: Target
  /** The cluster that the refused line named. */
  cluster: string | undefined
}

interface Offers {
  /** Its `commands` are those that this reader can run here. */
  error: MessageError
  /** The cluster for the card of the refusal, if the refused line named one that exists. */
  cluster: string | undefined
  /** A command may name a guest, so the card needs the time of the cluster. */
  needsDate: boolean
}

/** Finds the commands in a refusal's hint, without those that would be refused for the reader's role or for a missing cluster. */
export async function findOffers(error: MessageError, reader: Reader, services: DispatchServices): Promise<Offers> {
  const { catalogue, clusters } = services
  const cluster = clusters.names.find((name) => name.toLowerCase() === reader.cluster?.toLowerCase())
  const commands: string[] = []
  let needsDate = false

  for (const line of withCommands(error, catalogue).commands ?? []) {
    const { entry, rest } = catalogue.findExact(tokenize(line.replace(/^\/?pve /, '')))!
    const { given } = readArguments(rest, entry.command)
    if (!(await canRun(entry, given, { ...reader, cluster }, services))) continue
    commands.push(line)
    needsDate ||= entry.command.cluster !== false && Object.keys(given.values).length > 0
  }
  return { error: { ...error, commands }, cluster, needsDate }
}

async function canRun(
  { command }: Entry,
  given: GivenArguments,
  { identity, target, cluster: named }: Reader,
  { access, channels, clusters }: DispatchServices,
): Promise<boolean> {
  const only = clusters.names.length === 1 ? clusters.names[0] : undefined
  const cluster = given.cluster ?? named ?? channels.clusterOf(target) ?? only
  if (command.cluster !== false && (cluster === undefined || !clusters.names.includes(cluster))) return false
  if (command.role === 'anyone') return true

  const place = placeOf({ ...command, cluster: cluster ?? '' }, target)
  // The refusal must be shown also while the chat platform does not say who is in a group.
  const rights = await rightsFor(access, command, identity, place).catch(() => undefined)
  return holds(rights?.role, command.role)
}
