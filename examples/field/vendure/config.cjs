const v = require('@vendure/core');
module.exports = {
  apiOptions: { hostname: process.env.HOST, port: Number(process.env.PORT ?? 0) },
  authOptions: {
    superadminCredentials: { identifier: 'admin', password: 'test-only' },
  },
  dbConnectionOptions: { type: 'postgres', url: process.env.DATABASE_URL, synchronize: process.argv[2] === 'seed' },
  paymentOptions: { paymentMethodHandlers: [v.dummyPaymentHandler] },
  logger: new v.DefaultLogger({ level: v.LogLevel.Warn }),
};
