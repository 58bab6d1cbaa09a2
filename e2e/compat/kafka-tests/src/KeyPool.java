package kafkatests;

import java.io.File;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;
import net.bytebuddy.implementation.bind.annotation.Argument;
import net.bytebuddy.implementation.bind.annotation.SuperCall;

/**
 * RSA keys for the tests' certificates, generated once. The tests' JVMs run without the optimizing
 * compiler, where each key takes seconds.
 */
public final class KeyPool {
  private static final int KEY_COUNT = 32;
  private static final AtomicInteger TAKEN_COUNT = new AtomicInteger();

  private KeyPool() {}

  /** Runs in place of the method with which the tests generate a key. */
  public static KeyPair take(@Argument(0) String algorithm, @SuperCall Callable<KeyPair> original)
      throws Exception {
    if (!algorithm.equals("RSA")) {
      return original.call();
    }
    String name = "/key-" + TAKEN_COUNT.getAndIncrement() % KEY_COUNT;
    try (var input = new ObjectInputStream(KeyPool.class.getResourceAsStream(name))) {
      return (KeyPair) input.readObject();
    }
  }

  /** Writes the keys to a directory of the class path. */
  static void generate(File directory) throws GeneralSecurityException, IOException {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
    generator.initialize(2048);
    for (int index = 0; index < KEY_COUNT; index++) {
      var file = new File(directory, "key-" + index);
      try (var output = new ObjectOutputStream(new FileOutputStream(file))) {
        output.writeObject(generator.generateKeyPair());
      }
    }
  }
}
