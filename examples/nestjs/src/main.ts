import { Controller, Module, Param, ParseIntPipe, Post } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { ExportsService } from './exports.service';

@Controller()
class ExportsController {
  constructor(private readonly service: ExportsService) {}

  @Post('customers/:customer/exports')
  async start(@Param('customer', ParseIntPipe) customer: number): Promise<{ id: string }> {
    const job = await this.service.queue.enqueue({ customer }, { keepResult: true });
    return { id: job.id };
  }
}

@Module({ controllers: [ExportsController], providers: [ExportsService] })
class AppModule {}

async function bootstrap(): Promise<void> {
  const app = await NestFactory.create(AppModule);
  app.enableShutdownHooks();
  await app.listen(process.env.PORT ?? 3000, '127.0.0.1');
}

void bootstrap();
