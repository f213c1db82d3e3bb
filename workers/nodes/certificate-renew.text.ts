/** The texts of the `certificate-renew` worker. */
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    steps: { renew: 'Renew the certificate', check: 'Check its date' },
    done: 'Certificate of {node} renewed',
    strings: { validUntil: 'Valid until' },
  },
  es: {
    steps: { renew: 'Renovar el certificado', check: 'Comprobar su fecha' },
    done: 'Certificado de {node} renovado',
    strings: { validUntil: 'Válido hasta' },
  },
})
