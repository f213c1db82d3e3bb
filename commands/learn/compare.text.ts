/** The texts and examples of `learn compare`. */
import type { Example } from '../../src/core/command.ts'

export const examples: Example[] = [{ input: 'learn compare installation:5 scalability:0', answers: true }]
