/** The buttons by which a list leads on, such as one for each ISO image that opens the form for a new VM. */
import { type Action, formButton } from '../message.ts'

/** With more, a phone would show little of the list. */
const maxRows = 4

export interface FormLink {
  line: string
  label: string
}

/** A button for each row. An empty or long list gets only `general`, in whose form the row is chosen. */
export function rowButtons(rows: readonly FormLink[], general: FormLink): Action[] {
  const links = rows.length > 0 && rows.length <= maxRows ? rows : [general]
  return links.map(({ line, label }) => formButton(line, label))
}
