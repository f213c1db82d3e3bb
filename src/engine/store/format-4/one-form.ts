/**
 * Reduces a card of format 4 to what the chats showed of it.
 *
 * Format 4 stored two forms of a card in one message: its plain keys were for programs that read the web chat's API,
 * and the keys of `OldMessage` said what people saw instead. The web chat's copy also had hidden fields with the labels
 * of the first release.
 */
import type { Field, Message, MessageError, Table } from '../../../core/message.ts'

/** Marks a part, or a whole reply in a thread, that no chat showed. */
interface Hideable {
  isForPrograms?: true
}

export type OldField = Field & Hideable

interface OldTable extends Table {
  /** The indexes of the columns that the chats showed first. The others followed in their stored order. */
  leadingColumns?: number[]
}

export interface OldMessage extends Message, Hideable {
  fields?: OldField[]
  table?: OldTable
  error?: MessageError & Hideable
  /** Replaced `text`, `fields` and `table`, even those that it lacks. It only replaced `actions` if it had them. */
  abridged?: Pick<OldMessage, 'text' | 'fields' | 'table' | 'actions'>
  /** If set, the chats didn't show `log`. */
  isLogForPrograms?: true
  /** If set, something couldn't be read, so the chats showed the state `ok` as `info`. */
  isPartlyUnknown?: true
  /** Repeated the thread that is stored with the message. */
  thread?: string
}

export function toOneForm(old: OldMessage): Message {
  const { abridged, isLogForPrograms, isPartlyUnknown, ...plain } = old
  const { text: _text, fields: _fields, table: _table, ...frame } = plain
  const message: OldMessage = abridged ? { ...frame, ...abridged } : plain

  if (message.fields) message.fields = listShownFields(message.fields)
  if (message.table) message.table = orderColumns(message.table)
  if (message.error?.isForPrograms) delete message.error
  if (isLogForPrograms) delete message.log
  if (isPartlyUnknown && message.state === 'ok') message.state = 'info'
  return message
}

export const listShownFields = (fields: readonly OldField[]): Field[] => fields.filter((field) => !field.isForPrograms)

function orderColumns({ leadingColumns, ...table }: OldTable): Table {
  if (!leadingColumns) return table

  const order = [...new Set([...leadingColumns, ...table.columns.keys()])]
  const reorder = <T>(row: readonly T[], missing: T): T[] => order.map((index) => row[index] ?? missing)
  const ordered: Table = { columns: reorder(table.columns, ''), rows: table.rows.map((row) => reorder(row, '')) }
  if (table.marks) ordered.marks = table.marks.map((row) => reorder(row, {}))
  return ordered
}

/**
 * Converts the messages, tables and lists of fields anywhere inside a value. A worker may store anything as the result
 * of a step, so we have to recognize them by their keys.
 */
export function toOneFormWithin(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value
  if (Array.isArray(value)) return value.filter((item) => !item?.isForPrograms).map(toOneFormWithin)

  const isTwoFormMessage = ['abridged', 'isLogForPrograms', 'isPartlyUnknown'].some((key) => key in value)
  if (isTwoFormMessage) return toOneForm(value as OldMessage)
  if ('leadingColumns' in value) return orderColumns(value as OldTable)
  return Object.fromEntries(Object.entries(value).map(([key, inner]) => [key, toOneFormWithin(inner)]))
}
