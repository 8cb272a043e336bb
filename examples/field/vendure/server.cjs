// A shop with one product.
const v = require('@vendure/core');
const config = require('./config.cjs');
async function seed() {
  const app = await v.bootstrap(config);
  await app.get(v.Populator).populateInitialData({
    defaultLanguage: 'en',
    defaultZone: 'Europe',
    countries: [{ name: 'Austria', code: 'AT', zone: 'Europe' }],
    taxRates: [{ name: 'Standard', percentage: 20 }],
    shippingMethods: [{ name: 'Post', price: 500 }],
    collections: [],
    paymentMethods: [
      {
        name: 'card',
        handler: { code: 'dummy-payment-handler', arguments: [{ name: 'automaticSettle', value: 'true' }] },
      },
    ],
  });
  const ctx = await app.get(v.RequestContextService).create({ apiType: 'admin' });
  const translations = (name) => [{ languageCode: 'en', name, slug: name, description: '' }];
  const { id } = await app.get(v.ProductService).create(ctx, { translations: translations('mug') });
  await app.get(v.ProductVariantService).create(ctx, [
    {
      productId: id,
      sku: 'mug',
      price: 1000,
      stockOnHand: 1_000_000,
      trackInventory: 'TRUE',
      translations: translations('mug'),
    },
  ]);
  process.exit(0);
}
process.argv[2] === 'seed' ? seed() : v.bootstrap(config);
