/**
 * Builds the follow-up buttons under a list. For example, each ISO image gets a button that opens the form for a new
 * VM.
 */
import { type Action, formButton } from '../message.ts'

/** The maximum number of rows that get their own button. More buttons would crowd out the list on a phone. */
const maxRows = 4

/** A button's label, and the command line whose form the button opens. */
export interface FormLink {
  line: string
  label: string
}

/**
 * Returns a button for each row. An empty or long list only gets the `general` button, whose form lets the user choose
 * a row.
 */
export function rowButtons(rows: readonly FormLink[], general: FormLink): Action[] {
  const links = rows.length > 0 && rows.length <= maxRows ? rows : [general]
  return links.map(({ line, label }) => formButton(line, label))
}
