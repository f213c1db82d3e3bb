/** The texts of the `cluster-join-address` worker, which adds one step and two errors to those of `cluster-join`. */
import { clusterErrorsEn, clusterErrorsEs } from '../../src/cluster/nodes/membership/texts.ts'
import { defineTexts } from '../../src/core/language.ts'
import { text as joinText } from './cluster-join.text.ts'

const { en, es } = joinText
const wrongPasswordEn = { says: clusterErrorsEn['root-password'].says, hint: 'cluster join {address}' } as const
const wrongPasswordEs = { ...wrongPasswordEn, says: clusterErrorsEs['root-password'].says }

export const text = defineTexts({
  en: {
    ...en,
    steps: { identify: 'Log in on the new host', ...en.steps },
    errors: { 'root-password': wrongPasswordEn, 'entered-root-password': wrongPasswordEn },
  },
  es: {
    ...es,
    steps: { identify: 'Iniciar sesión en el equipo nuevo', ...es.steps },
    errors: { 'root-password': wrongPasswordEs, 'entered-root-password': wrongPasswordEs },
  },
})
