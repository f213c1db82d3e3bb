/** Reads the parts of an incident's card, whose details are in its text if it has advice, and otherwise in fields. */
import type { Message } from '../../../../src/core/message.ts'

/** The details are the text's last line, and end with the cluster. */
const detailsLine = /(?:^|\n)(.* · )?Cluster: \w+$/

/** Returns what the card says about the failure, without its line of details. */
export const sentencesOf = ({ text = '' }: Message): string => text.replace(detailsLine, '')

/** Returns the entries of a detail, such as the notifications under `On call`. */
export function listDetail({ text = '', fields = [] }: Message, name: string): string[] {
  const field = fields.find((candidate) => candidate.name === name)
  if (field) return field.value.split('\n')

  const details = detailsLine.exec(text)?.[1]?.split(' · ') ?? []
  return (
    details
      .find((detail) => detail.startsWith(`${name}: `))
      ?.slice(`${name}: `.length)
      .split('; ') ?? []
  )
}
